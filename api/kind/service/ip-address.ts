/**
 * Each cluster IP has an IPAddress object that is written together with its Service. Upstream
 * (pkg/registry/core/service/ipallocator) uses that object as the allocation. Here it only reflects the allocation.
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

/** The IPAddress object for a Service's cluster IP. */
export function ipAddressOf(
  address: string,
  { namespace, name = '' }: { namespace?: string; name?: string },
): IPAddress {
  const labels = {
    'ipaddress.kubernetes.io/ip-family': address.includes(':') ? 'IPv6' : 'IPv4',
    [managedBy]: allocator,
  }
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'IPAddress',
    metadata: { name: address, labels },
    spec: { parentRef: { group: '', resource: 'services', namespace, name } },
  }
}

/** Whether the allocator wrote this object, as opposed to a user who reserves the address. */
export function isManagedByAllocator({ metadata }: IPAddress): boolean {
  return metadata?.labels?.[managedBy] === allocator
}

/** Whether a user has reserved the address with an IPAddress object. */
export function isReserved(view: ClusterView, address: string): boolean {
  const found = view.get(ipaddresses, '', address)
  return found !== undefined && !isManagedByAllocator(found.object as IPAddress)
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
  if (old && isManagedByAllocator(old.object as IPAddress)) draft.changes.push({ key: old.key, value: null })
  if (after === undefined) return
  const key = objectKey(ipaddresses, '', after)
  const { metadata, ...rest } = ipAddressOf(after, service)
  const made = { ...metadata, uid: crypto.randomUUID(), creationTimestamp: timestamp(view.nowMs) }
  // Replace any object that was left behind when an earlier release deleted its Service.
  draft.preconditions.push({ key, revision: view.get(ipaddresses, '', after)?.revision ?? 0 })
  draft.changes.push({ key, value: storedBytes({ ...rest, metadata: made } as ApiObject) })
}
