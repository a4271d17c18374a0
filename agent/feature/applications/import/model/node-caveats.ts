/** The settings of the source's nodes that an import cannot carry over. */
import type { ApiObject } from '../../../../../api/object/object.ts'
import { at } from './item.ts'

/** Applications depend on these flags of k3s, and their values are not secret. */
const importantFlags = [
  '--disable',
  '--disable-network-policy',
  '--disable-helm-controller',
  '--cluster-domain',
  '--cluster-cidr',
  '--service-cidr',
  '--node-ip',
  '--node-external-ip',
  '--resolv-conf',
]

function argumentsOf({ metadata }: ApiObject): string[] {
  try {
    return JSON.parse(metadata.annotations?.['k3s.io/node-args'] ?? '[]').map(String)
  } catch {
    // A damaged annotation only costs a hint.
    return []
  }
}

/** k3s's installer puts flags into the systemd unit, so copying config.yaml misses them. */
function flagsOf(node: ApiObject, wanted: readonly string[]): string[] {
  const words = argumentsOf(node)
  return words.flatMap((word, index) => {
    if (!wanted.includes(word.split('=')[0]!)) return []
    const next = words[index + 1] ?? '-'
    return word.includes('=') || next.startsWith('-') ? word : `${word}=${next}`
  })
}

/** Flannel notes its backend on every node, although only k3s's servers have the flag. */
export const wasEncrypted = ({ metadata }: ApiObject): boolean =>
  /^(wireguard|ipsec)/.test(metadata.annotations?.['flannel.alpha.coreos.com/backend-type'] ?? '')

export function* nodeCaveats(node: ApiObject): Generator<string> {
  if (wasEncrypted(node)) yield 'encrypted its pod traffic: give skein install --encrypt always on every node'
  const flags = flagsOf(node, importantFlags)
  if (flags.length > 0)
    yield `ran with ${flags.join(' ')}: give skein install the same settings, where they still apply`
  for (const flag of flagsOf(node, ['--default-runtime']))
    yield `ran with ${flag}, but Skein's default is always runc: set --runtime-handler, and runtimeClassName in the pods that need that runtime`
  if (node.metadata.labels?.['svccontroller.k3s.cattle.io/enablelb'])
    yield 'has the label enablelb, which Skein ignores: every node serves LoadBalancer Services, unless you use an address pool'
  for (const { key } of at<{ key: string }[]>(node, 'spec.taints') ?? [])
    if (!key.startsWith('node.kubernetes.io/'))
      yield `has the taint ${key}, which is not copied: use --node-taint if you need it`
}

/** For objects whose fields Skein does not know. Helm or an operator would put the old name back into the pod templates. */
export function* renamingCaveats({ spec }: ApiObject, names: ReadonlyMap<string, string>): Generator<string> {
  const words = new Set(JSON.stringify(spec ?? {}).split(/\\[nrt]|[^\w.-]/))
  for (const [from, to] of names)
    if (from !== to && words.has(from))
      yield `probably names the node ${from}: change that to ${to}, or its pods may not be scheduled`
}
