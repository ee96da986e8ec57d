/** The port that the dashboard tries first. A fixed one lets the browser remember the colours that were chosen. */

export const usualPort = 7677;
