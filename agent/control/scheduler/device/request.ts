import type { DeviceTest } from '../../../../api/schema/cel/device/selector.ts'
import type {
  DeviceClass,
  DeviceRequest,
  ExactDeviceRequest,
  ResourceClaim,
} from '../../../../api/schema/generated/types/resource-v1.ts'
import { keyOf, nameOf } from '../../object/meta.ts'
import type { PoolDevice } from './pools.ts'

/** A ResourceClaim cannot be evaluated. Not used for a mere shortage of devices. */
export class AllocationError extends Error {
  override readonly name = 'AllocationError'
}

/** A selector failed on a device. As in Kubernetes, this ends the scheduling attempt on all nodes. */
export class SelectorRuntimeError extends AllocationError {}

/** One alternative for satisfying a request of a ResourceClaim. */
export interface RequestAlternative extends ExactDeviceRequest {
  claim: ResourceClaim
  /** `request`, or `request/alternative`. */
  name: string
  /** Its position among the alternatives; 0 is the most preferred. */
  rank: number
  deviceClass: DeviceClass
}

export type ClassLookup = (name: string) => DeviceClass | undefined

/** The alternatives of each request. Throws AllocationError for a missing DeviceClass. */
export function alternativesOf(claim: ResourceClaim, classOf: ClassLookup): RequestAlternative[][] {
  const ways = ({ name, exactly, firstAvailable = [] }: DeviceRequest) =>
    exactly ? [{ ...exactly, name }] : firstAvailable.map((one) => ({ ...one, name: `${name}/${one.name}` }))
  return (claim.spec.devices?.requests ?? []).map((request) =>
    ways(request).map((way, rank) => {
      const deviceClass = classOf(way.deviceClassName)
      if (deviceClass) return { ...way, claim, rank, deviceClass }
      throw new AllocationError(`request ${way.name}: device class ${way.deviceClassName} does not exist`)
    }),
  )
}

/**
 * Whether a constraint or configuration for these requests applies to the alternative. An empty list applies to all.
 */
export function appliesToRequest(requests: readonly string[] | undefined, { name }: RequestAlternative): boolean {
  return !requests?.length || requests.some((request) => request === name || name.startsWith(`${request}/`))
}

const maxTests = 512
const tests = new Map<string, DeviceTest>()
/** CEL's units of cost that take as long as one step of the search. */
const costOfStep = 10

function testOf(expression: string, spend: (steps: number) => void): DeviceTest {
  if (!tests.has(expression)) {
    // Loaded lazily, because only device selectors need it.
    const { compileDeviceTest } =
      require('../../../../api/schema/cel/device/selector.ts') as typeof import('../../../../api/schema/cel/device/selector.ts')
    if (tests.size >= maxTests) tests.clear()
    tests.set(expression, compileDeviceTest(expression))
    spend(expression.length / costOfStep)
  }
  return tests.get(expression)!
}

/**
 * Whether a device matches the selectors of the class and of the request. Throws AllocationError if a selector fails.
 */
export function selects(
  alternative: RequestAlternative,
  { driver, device }: PoolDevice,
  spend: (steps: number) => void,
): boolean {
  const passes = (whose: string, { selectors = [] }: Pick<RequestAlternative, 'selectors'>) =>
    selectors.every(({ cel }, i) => {
      const { answer, cost, isCompileError } = testOf(cel?.expression ?? '', spend)(driver, device)
      spend(1 + cost / costOfStep)
      if (typeof answer === 'boolean') return answer
      const message = `${whose}: selector #${i}: ${answer}`
      throw isCompileError ? new AllocationError(message) : new SelectorRuntimeError(message)
    })
  return (
    passes(`class ${nameOf(alternative.deviceClass)}`, alternative.deviceClass.spec) &&
    passes(`claim ${keyOf(alternative.claim)}`, alternative)
  )
}
