name: __NAME__
description: AI agents and the rossoctl platform that protects them
# The program comes from the package rossoctl. What it deploys is in Pulumi.<environment>.yaml.
main: __PROGRAM__
runtime:
  name: nodejs
  options:
    typescript: false
