import type { DeviceTaint, DeviceTaintRule } from '../../../api/schema/generated/types/resource-v1.ts'

interface DevicePlace {
  driver: string
  pool: string
  device: string
}

/** An empty selector matches every device; a rule without a selector matches none. */
export function selectsDevice({ spec: { deviceSelector: selector } }: DeviceTaintRule, place: DevicePlace): boolean {
  if (!selector) return false
  return (['driver', 'pool', 'device'] as const).every((part) => (selector[part] ?? place[part]) === place[part])
}

/** The taints that DeviceTaintRules put on a device, in addition to its driver's taints. */
export function taintsByRules(rules: readonly DeviceTaintRule[], place: DevicePlace): DeviceTaint[] {
  return rules.filter((rule) => selectsDevice(rule, place)).map(({ spec }) => spec.taint!)
}
