/** Expressions that select devices. Upstream: cel/compile.go of k8s.io/dynamic-resource-allocation. */
import { type CelScope, checkCel } from '../checker.ts'
import { boolType, dynType, mapType, opaqueType, stringType, structType, typeText } from '../type.ts'
import { estimateCost } from './estimate.ts'
import type { Range } from './range.ts'

const maxCost = 1_000_000
const [maxName, maxId, maxValue, maxAttributes] = [63, 32, 64, 32]

const ofDomains = (value: typeof dynType) => mapType(stringType, mapType(stringType, value))
const device = structType(
  'kubernetes.DRADevice',
  new Map([
    ['driver', stringType],
    ['allowMultipleAllocations', boolType],
    ['attributes', ofDomains(dynType)],
    ['capacity', ofDomains(opaqueType('kubernetes.Quantity'))],
  ]),
)
export const deviceScope: CelScope = { variables: { device }, hasBind: true }

/** `device.attributes['domain'].name`. */
function sizeAt([variable, field, domain, name, more]: readonly string[]): Range | undefined {
  if (variable !== 'device' || more !== undefined) return undefined
  if (field === undefined) return [0, 0]
  if (field === 'driver') return [0, maxName]
  if (field === 'allowMultipleAllocations') return [0, 1]
  if (field !== 'attributes' && field !== 'capacity') return undefined
  if (domain === undefined) return [0, maxAttributes]
  if (domain === '@keys') return name === undefined ? [0, maxName] : undefined
  if (domain !== '@values') return undefined
  if (name === undefined) return [0, maxAttributes]
  if (name === '@keys') return [0, maxId]
  if (field === 'attributes') return [0, maxValue]
  return name === '@values' ? [0, 0] : undefined
}

/** Undefined: it can be used. */
export function wrongDeviceExpression(source: string): { detail: string; isTooDear?: boolean } | undefined {
  const checked = checkCel(source, deviceScope)
  if (checked.error !== undefined) return { detail: `compilation failed: ${checked.error}` }
  const { type, tree } = checked
  if (type.name !== 'bool' && type.kind !== 'dyn') {
    return { detail: `must evaluate to bool or the unknown type, not ${typeText(type)}` }
  }
  if (estimateCost(tree, sizeAt)[1] <= maxCost) return undefined
  return { detail: 'too complex, exceeds cost limit', isTooDear: true }
}
