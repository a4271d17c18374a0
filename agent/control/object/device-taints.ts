import type { DeviceTaint, DeviceTaintRule } from '../../../api/schema/generated/types/resource-v1.ts'

interface DevicePlace {
  driver: string
  pool: string
  device: string
}

/** An empty selector takes every device, and a rule without one none. */
export function selectsDevice({ spec: { deviceSelector: selector } }: DeviceTaintRule, place: DevicePlace): boolean {
  if (!selector) return false
  return (['driver', 'pool', 'device'] as const).every((part) => (selector[part] ?? place[part]) === place[part])
}

/** What administrators have put on a device, beside the taints that its driver tells. */
export function taintsByRules(rules: readonly DeviceTaintRule[], place: DevicePlace): DeviceTaint[] {
  return rules.filter((rule) => selectsDevice(rule, place)).map(({ spec }) => spec.taint!)
}
