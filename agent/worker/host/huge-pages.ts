import { join } from 'node:path'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { canonicalQuantity, quantityValue } from '../../../api/schema/quantity.ts'
import { textsOf } from '../../../api/schema/quota/amounts.ts'
import { podLimits } from '../../../api/schema/quota/pod-resources.ts'
import { listKernelDirectory, readText } from './kernel-files.ts'

const prefix = 'hugepages-'

/** Bytes by resource name, such as `memory` or `hugepages-2Mi`. */
export type BytesByResource = Record<string, number>

export const totalOf = (bytes: BytesByResource): number => Object.values(bytes).reduce((sum, one) => sum + one, 0)

/** The reserved huge pages of the machine or of one NUMA node; 0 for sizes without a reservation. */
export function readHugePages(folder = '/sys/kernel/mm'): BytesByResource {
  const sizes = listKernelDirectory(join(folder, 'hugepages')).map((name) => {
    const kibibytes = Number.parseInt(name.slice(prefix.length), 10)
    const count = Number(readText(join(folder, 'hugepages', name, 'nr_hugepages')))
    return [prefix + canonicalQuantity(`${kibibytes}Ki`), count * kibibytes * 1024]
  })
  return Object.fromEntries(sizes)
}

export function hugePagesIn(limits: Record<string, string> = {}): BytesByResource {
  const own = Object.entries(limits).filter(([name]) => name.startsWith(prefix))
  return Object.fromEntries(own.map(([name, text]) => [name, quantityValue(text)]))
}

export const hugePagesOf = ({ spec }: Pod): BytesByResource => hugePagesIn(textsOf(podLimits({ spec })))

/** `2MB` for `hugepages-2Mi`, as cgroups call it. */
export const cgroupPageSize = (resource: string): string => resource.slice(prefix.length).replace(/i$/, 'B')

/**
 * The page size in bytes of an emptyDir with medium `HugePages` or `HugePages-2Mi`. Throws unless the pod requests
 * exactly one matching size.
 */
export function pageSizeOf(medium: string, pod: Pod): number {
  const [, named] = medium.split('-')
  const asked = Object.keys(hugePagesOf(pod)).map((name) => quantityValue(name.slice(prefix.length)))
  const sizes = asked.filter((size) => named === undefined || size === quantityValue(named))
  if (sizes.length === 1) return sizes[0]!
  if (sizes.length > 1)
    throw new Error('the pod has huge pages of several sizes: name one, as in medium: HugePages-2Mi')
  throw new Error(`medium ${medium} needs a container with a limit of ${prefix}${named ?? 'SIZE'}`)
}
