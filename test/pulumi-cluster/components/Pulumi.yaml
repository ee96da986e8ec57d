name: components
description: An agent with a secret, made by the package's component
main: main.ts
runtime:
  name: nodejs
  options:
    # Node runs the sources as they are.
    typescript: false
