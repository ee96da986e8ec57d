/**
 * The port that the dashboard tries first. Browsers store settings for each port, so a fixed port preserves the chosen
 * theme.
 */

export const usualPort = 7677;
