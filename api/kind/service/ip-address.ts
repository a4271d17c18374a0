/**
 * Each address that a service has is told by an IPAddress, written with the service. Upstream:
 * pkg/registry/core/service/ipallocator; there the object is the claim, here it shows it.
 */
import type { ApiObject } from '../../object/object.ts'
import { timestamp } from '../../object/time.ts'
import { storedBytes } from '../../resource/cache/item.ts'
import { objectKey } from '../../resource/cache/key.ts'
import type { ClusterView, TransactionDraft } from '../../resource/definition.ts'
import { ipaddresses } from '../../schema/generated/resources.ts'
import type { IPAddress } from '../../schema/generated/types/networking-v1.ts'

const managedBy = 'ipaddress.kubernetes.io/managed-by'
const allocator = 'ipallocator.k8s.io'

/** Of a service's address. */
export function ipAddressOf(
  address: string,
  { namespace, name = '' }: { namespace?: string; name?: string },
): IPAddress {
  const labels = { 'ipaddress.kubernetes.io/ip-family': 'IPv4', [managedBy]: allocator }
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'IPAddress',
    metadata: { name: address, labels },
    spec: { parentRef: { group: '', resource: 'services', namespace, name } },
  }
}

/** Written by the allocation, not by somebody who keeps the address for himself. */
export function isOfAllocation({ metadata }: IPAddress): boolean {
  return metadata?.labels?.[managedBy] === allocator
}

/** Somebody has said by an object that the address is taken. */
export function isReserved(view: ClusterView, address: string): boolean {
  const found = view.get(ipaddresses, '', address)
  return found !== undefined && !isOfAllocation(found.object as IPAddress)
}

/** Adds to the draft that the service has `after` in place of `before`. */
export function exchangeIpAddress(
  draft: TransactionDraft,
  view: ClusterView,
  service: ApiObject['metadata'],
  before: string | undefined,
  after: string | undefined,
): void {
  if (before === after) return
  const old = before === undefined ? undefined : view.get(ipaddresses, '', before)
  if (old && isOfAllocation(old.object as IPAddress)) draft.changes.push({ key: old.key, value: null })
  if (after === undefined) return
  const key = objectKey(ipaddresses, '', after)
  const { metadata, ...rest } = ipAddressOf(after, service)
  const made = { ...metadata, uid: crypto.randomUUID(), creationTimestamp: timestamp(view.nowMs) }
  // What a service left behind that an older node deleted is replaced.
  draft.preconditions.push({ key, revision: view.get(ipaddresses, '', after)?.revision ?? 0 })
  draft.changes.push({ key, value: storedBytes({ ...rest, metadata: made } as ApiObject) })
}
