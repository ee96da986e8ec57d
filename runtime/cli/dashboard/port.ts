/**
 * The port that `rossoctl dashboard` tries first, which both its help and its code need. Browsers store settings for
 * each port, so a fixed port preserves the chosen theme.
 */

export const defaultPort = 7677;
