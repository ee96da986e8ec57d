/** The error for every failure of the image builder that its user can correct. */

/** The message says what is wrong and what to do, so a command prints it without a stack trace. */
export class ImageError extends Error {}
