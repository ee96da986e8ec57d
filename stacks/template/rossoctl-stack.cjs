// The Pulumi program. It deploys what Pulumi.<environment>.yaml describes.
module.exports = require('rossoctl/stacks/program').default;
