/** Runs the expressions by which classes and claims choose devices. */
import type { Device, DeviceAttribute } from '../../generated/types/resource-v1.ts'
import { deviceScope } from '../estimate/device.ts'
import { quantity, version } from '../library/quantity-semver.ts'
import { compileCel } from '../run/program.ts'
import { CelError, EntryMap, typeOf, type Value } from '../value/value.ts'

/** `answer` is a text when the expression failed. */
export type DeviceTest = (
  driver: string,
  device: Device,
) => { answer: boolean | string; cost: number; isCompileError?: boolean }

/** A domain of which a device says nothing is empty, not missing. */
class Domains extends EntryMap {
  static of<T>(driver: string, entries: Record<string, T> | undefined, convert: (entry: T) => Value): Domains {
    const domains = new Domains()
    for (const [name, entry] of Object.entries(entries ?? {})) {
      const [id, domain = driver] = name.split('/').reverse()
      const known = domains.get(domain)
      known.set(id!, convert(entry))
      domains.set(domain, known)
    }
    return domains
  }

  override get(key: Value): EntryMap {
    return (super.get(key) as EntryMap | undefined) ?? new EntryMap()
  }
}

function attributeValue(attribute: DeviceAttribute): Value {
  if (attribute.int !== undefined) return BigInt(attribute.int)
  if (attribute.version !== undefined) return version(attribute.version)
  return attribute.bool ?? attribute.string ?? new CelError('unsupported attribute value')
}

/** Each device is tested once; the answer costs nothing from then on. */
export function compileDeviceTest(expression: string): DeviceTest {
  const program = compileCel(expression, deviceScope)
  if ('error' in program)
    return () => ({ answer: `CEL compile error: ${program.error}`, cost: 0, isCompileError: true })
  const answers = new WeakMap<Device, boolean | string>()
  return (driver, described) => {
    const known = answers.get(described)
    if (known !== undefined) return { answer: known, cost: 0 }
    const device = new EntryMap('kubernetes.DRADevice')
    device.set('driver', driver)
    device.set('allowMultipleAllocations', described.allowMultipleAllocations ?? false)
    device.set('attributes', Domains.of(driver, described.attributes, attributeValue))
    device.set(
      'capacity',
      Domains.of(driver, described.capacity, ({ value }) => quantity(value)),
    )
    const { value, cost } = program.evaluate({ device })
    const fault = value instanceof CelError ? value.message : `the result is of type ${typeOf(value)}, not bool`
    const answer = typeof value === 'boolean' ? value : `CEL runtime error: ${fault}`
    answers.set(described, answer)
    return { answer, cost }
  }
}
