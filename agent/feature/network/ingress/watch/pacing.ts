import type { ReconcilerOptions } from '../../../../framework/reconciler.ts'

/** Ingress reconcilers are woken by every change of an object or endpoint, so they pause for as long as they worked. */
export const pacing = {
  retry: { firstMs: 250, maxMs: 10_000 },
  delaysWakeAfterFailure: true,
  cooldownMs: (durationMs) => Math.min(500, durationMs),
} satisfies Partial<ReconcilerOptions>
