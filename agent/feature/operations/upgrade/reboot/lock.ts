/** The data of the ConfigMap that one server holds from its drain until it is healthy again. */
export type RebootLock = {
  node: string
  /** The kernel's boot id before the reboot. */
  bootId: string
  step: 'draining' | 'rebooting'
  /** When the step began. */
  since: string
  /** `true` if an administrator had cordoned the node, which then stays cordoned. */
  wasCordoned: string
  /** The health checks that failed before, separated by spaces. */
  tolerated: string
  failure?: string
}

/** The same ConfigMap while a node tries new settings. */
export type SettingsLock = Pick<RebootLock, 'node' | 'since'> & {
  step: 'settings'
  /** The settings that the node may try. */
  goal: string
  /** When any node may delete the lock. */
  until: string
}

export const isSettingsLock = (data: { step?: string } | undefined): data is SettingsLock => data?.step === 'settings'

export const stepTimeoutMs = 20 * 60_000

/** Every node can tell, because a server that does not boot cannot report that. */
export function rebootFailure(
  { failure, step, since = '' }: Record<string, string>,
  nowMs: number,
): string | undefined {
  if (isSettingsLock({ step })) return undefined
  return failure ?? (nowMs - Date.parse(since) > stepTimeoutMs + 60_000 ? 'it has not returned' : undefined)
}
