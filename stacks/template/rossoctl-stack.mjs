// The Pulumi program. It deploys what Pulumi.<environment>.yaml describes.
export { default } from 'rossoctl/stacks/program';
