/** The icon and label for each verdict on a card. */

import type { TrustState } from '../../api/fleet.ts';
import type { IconName } from './icon.tsx';

export const trustMarks: Readonly<Record<TrustState, { readonly icon: IconName; readonly word: string }>> = {
  verified: { icon: 'verified', word: 'Verified' },
  'not-verified': { icon: 'unverified', word: 'Not verified' },
  unchecked: { icon: 'unknown', word: 'Not checked' },
  'no-card': { icon: 'unknown', word: 'No card' },
};
