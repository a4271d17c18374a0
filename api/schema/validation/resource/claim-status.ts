/** Which devices a claim got, for whom, and what their drivers tell. Upstream: pkg/apis/resource/validation. */
import { isEqualJson } from '../../../object/json-value.ts'
import type { FieldCause } from '../../../object/status.ts'
import type * as resource from '../../generated/types/resource-v1.ts'
import { validateNodeSelector } from '../pod/scheduling.ts'
import { canonicalAddress, familyOf } from '../rule/address.ts'
import { validateConditions } from '../rule/condition.ts'
import { validateDriverName } from '../rule/driver-name.ts'
import { FieldErrors } from '../rule/field-error.ts'
import { validateItems, validateUniqueItems } from '../rule/list.ts'
import { type RequestNames, requestNames, validateRequestName, validateRequestNames } from './claim.ts'
import { validateLabel, validatePoolName } from './name.ts'
import { validateBindingConditions, validateConfiguration, validateData } from './selection.ts'

const maxReserved = 256
const maxResults = 32
const maxConfigurations = 64
const maxConditions = 8
const maxAddresses = 16
const maxInterfaceNameBytes = 256
const maxHardwareAddressBytes = 128

export function validateResourceClaimStatus(
  claim: resource.ResourceClaim,
  current: resource.ResourceClaim,
): FieldCause[] {
  const errors = new FieldErrors()
  const { allocation, devices } = claim.status ?? {}
  const before = current.status ?? {}
  validateReserved(claim, before.reservedFor, errors)
  const allocated = new Set(allocation?.devices?.results?.map(deviceId))
  validateUniqueItems(devices, 'status.devices', Number.POSITIVE_INFINITY, deviceId, errors, (device, at) => {
    validateDevice(device, at, errors)
    if (!allocated.has(deviceId(device)))
      errors.invalid(at, deviceId(device), 'must be an allocated device in the claim')
  })
  if (!allocation) return errors.causes
  if (!before.allocation) {
    validateAllocation(allocation, requestNames(claim.spec.devices?.requests), errors)
  } else if (!isEqualJson(allocation, before.allocation)) {
    errors.invalid('status.allocation', allocation, 'field is immutable')
  }
  return errors.causes
}

/** One device, or one share of it. */
export function deviceId(device: { driver: string; pool: string; device: string; shareID?: string }): string {
  const share = device.shareID ? `/${device.shareID}` : ''
  return `${device.driver}/${device.pool}/${device.device}${share}`
}

function validateReserved(
  { status, metadata }: resource.ResourceClaim,
  before: resource.ResourceClaimConsumerReference[] = [],
  errors: FieldErrors,
): void {
  const at = 'status.reservedFor'
  const users = status?.reservedFor
  if (!users) return
  validateUniqueItems(
    users,
    at,
    maxReserved,
    ({ uid }) => uid,
    errors,
    (user, userAt) => {
      for (const name of ['resource', 'name', 'uid'] as const) if (!user[name]) errors.required(`${userAt}.${name}`)
    },
  )
  if (!status.allocation) errors.forbidden(at, 'may not be specified when `allocated` is not set')
  else if (metadata?.deletionTimestamp) {
    const known = new Set(before.map((user) => user.uid))
    if (users.every((user) => known.has(user.uid))) return
    errors.forbidden(at, 'new entries may not be added while `deallocationRequested` or `deletionTimestamp` are set')
  }
}

function validateAllocation(allocation: resource.AllocationResult, names: RequestNames, errors: FieldErrors): void {
  const { devices = {}, nodeSelector } = allocation
  const path = 'status.allocation.devices'
  validateItems(devices.results, `${path}.results`, maxResults, errors, (result, at) => {
    validateRequestName(result.request, `${at}.request`, names, errors)
    validateDeviceName(result, at, errors)
    validateBindingConditions(result, at, errors)
  })
  validateItems(devices.config, `${path}.config`, maxConfigurations, errors, (config, at) => {
    errors.oneOf(`${at}.source`, config.source, ['FromClaim', 'FromClass'])
    validateRequestNames(config.requests, `${at}.requests`, names, errors)
    validateConfiguration(config, at, errors)
  })
  if (nodeSelector) validateNodeSelector(nodeSelector, 'status.allocation.nodeSelector', errors)
}

function validateDeviceName(
  { driver, pool, device, shareID }: resource.DeviceRequestAllocationResult | resource.AllocatedDeviceStatus,
  path: string,
  errors: FieldErrors,
): void {
  validateDriverName(driver, `${path}.driver`, errors)
  validatePoolName(pool, `${path}.pool`, errors)
  validateLabel(device, `${path}.device`, errors)
  if (shareID === undefined || /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(shareID)) return
  const form = '`xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx` with lowercase hexadecimal characters'
  errors.invalid(`${path}.shareID`, shareID, `uid must be in RFC 4122 normalized form, ${form}`)
}

function validateDevice(device: resource.AllocatedDeviceStatus, path: string, errors: FieldErrors): void {
  const { conditions = [], data, networkData } = device
  validateDeviceName(device, path, errors)
  if (conditions.length > maxConditions) errors.tooMany(`${path}.conditions`, conditions.length, maxConditions)
  validateConditions(conditions, `${path}.conditions`, errors)
  if (data !== undefined && data !== null) validateData(data, `${path}.data`, errors)
  if (!networkData) return
  const at = `${path}.networkData`
  const { interfaceName = '', hardwareAddress = '', ips } = networkData
  if (Buffer.byteLength(interfaceName) > maxInterfaceNameBytes) {
    errors.tooLong(`${at}.interfaceName`, maxInterfaceNameBytes)
  }
  if (Buffer.byteLength(hardwareAddress) > maxHardwareAddressBytes) {
    errors.tooLong(`${at}.hardwareAddress`, maxHardwareAddressBytes)
  }
  validateUniqueItems(ips, `${at}.ips`, maxAddresses, String, errors, (ip, ipAt) => {
    if (!isInterfaceAddress(ip)) {
      errors.invalid(ipAt, ip, 'must be a valid address in CIDR form, (e.g. 10.9.8.7/24 or 2001:db8::1/64)')
    }
  })
}

/** With the length of its network behind it, and written as everybody does. */
function isInterfaceAddress(text: string): boolean {
  const [address = '', bits = '', ...more] = text.split('/')
  if (more.length > 0 || !/^(0|[1-9]\d{0,2})$/.test(bits) || canonicalAddress(address).length > 0) return false
  return Number(bits) <= (familyOf(address) === 'IPv4' ? 32 : 128)
}
