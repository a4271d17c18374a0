import { isEqualJson } from '../../../../api/object/json-value.ts'
import type { RequestedSubject } from '../../controller-runtime/cluster-authority.ts'

/** What is wrong with a request for this signer; undefined: it may have its certificate. */
type Rule = (subject: RequestedSubject, usages: readonly string[]) => string | undefined

export const kubeletClientSigner = 'kubernetes.io/kube-apiserver-client-kubelet'

/** Signers of the cluster itself. Source: pkg/controller/certificates/signer/signer.go, pkg/apis/certificates/helpers.go. */
export const builtInSigners: Record<string, Rule | undefined> = {
  'kubernetes.io/kube-apiserver-client': wrongClient,
  [kubeletClientSigner]: wrongKubeletClient,
  'kubernetes.io/kubelet-serving': wrongKubeletServing,
}

const ofClients = new Set(['digital signature', 'key encipherment', 'client auth'])

function wrongClient({ organizations }: RequestedSubject, usages: readonly string[]): string | undefined {
  // Admission refuses such a request; an earlier release stored it, with anybody's approval.
  if (organizations.includes('system:masters'))
    return 'the group system:masters cannot be granted by certificate requests'
  const other = usages.find((usage) => !ofClients.has(usage))
  if (other !== undefined) return `invalid usage for client certificate: ${other}`
  return usages.includes('client auth') ? undefined : 'missing required usage for client certificate: client auth'
}

const kinds = [
  ['dns', 'DNS subjectAltNames are not allowed'],
  ['email', 'Email subjectAltNames are not allowed'],
  ['ip', 'IP subjectAltNames are not allowed'],
  ['url', 'URI subjectAltNames are not allowed'],
] as const

function wrongKubeletClient(subject: RequestedSubject, usages: readonly string[]): string | undefined {
  return wrongNode(subject, usages, 'client auth', () => wrongNames(subject, ['dns', 'email', 'ip', 'url']))
}

function wrongKubeletServing(subject: RequestedSubject, usages: readonly string[]): string | undefined {
  return wrongNode(subject, usages, 'server auth', () => {
    const isReachable = subject.names.some(({ type }) => type === 'dns' || type === 'ip')
    return isReachable ? wrongNames(subject, ['email', 'url']) : 'DNS or IP subjectAltName is required'
  })
}

function wrongNames({ names }: RequestedSubject, refused: readonly string[]): string | undefined {
  return kinds.find(([kind]) => refused.includes(kind) && names.some(({ type }) => type === kind))?.[1]
}

function wrongNode(
  { organizations, commonName }: RequestedSubject,
  usages: readonly string[],
  use: string,
  ofNames: () => string | undefined,
): string | undefined {
  if (!isEqualJson(organizations, ['system:nodes'])) return 'subject organization is not system:nodes'
  const wrong = ofNames()
  if (wrong) return wrong
  const asked = [...usages].sort()
  const needed = ['digital signature', 'key encipherment', use].sort()
  const isFitting = [needed, needed.filter((usage) => usage !== 'key encipherment')].some((all) =>
    isEqualJson(all, asked),
  )
  if (!isFitting) return `usages did not match [${needed.join(' ')}]`
  return commonName.startsWith('system:node:') ? undefined : 'subject common name does not begin with system:node:'
}
