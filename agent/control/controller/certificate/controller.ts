import { X509Certificate } from 'node:crypto'
import { timestamp } from '../../../../api/object/time.ts'
import { certificatesigningrequests } from '../../../../api/schema/generated/resources.ts'
import type {
  CertificateSigningRequest,
  CertificateSigningRequestCondition,
} from '../../../../api/schema/generated/types/certificates-v1.ts'
import type { ClusterAuthority, RequestedSubject } from '../../controller-runtime/cluster-authority.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { type ControllerDefinition, watch } from '../../controller-runtime/controller.ts'
import type { Writer } from '../../controller-runtime/writer.ts'
import { nameOf } from '../../object/meta.ts'
import { builtInSigners, kubeletClientSigner } from './signers.ts'

const hourMs = 3600_000
const dayMs = 24 * hourMs
/** What nobody asks for shorter than. Source: --cluster-signing-duration of kube-controller-manager. */
const longestLifeMs = 365 * dayMs
const shortestLifeMs = 10 * 60_000
const unproven = {
  reason: 'RequesterUnknown',
  message: 'its requester was not verified: create the request again',
}
/** Timers of JavaScript end early beyond 24 days; requests are looked at again once a day. */
const longestWaitMs = dayMs

/**
 * Handles CertificateSigningRequests: approves authorized kubelet requests, signs approved requests for the built-in
 * signers, and deletes expired requests.
 * Source: pkg/controller/certificates/{approver,signer,cleaner}.
 */
export function certificateController(
  { informers, clock, log }: ControlContext,
  authority: Pick<ClusterAuthority, 'subjectOf' | 'sign' | 'mayRequest' | 'isRequesterProven'>,
): ControllerDefinition {
  const requests = informers.of(certificatesigningrequests)

  const approve = async (request: CertificateSigningRequest, writer: Writer) => {
    const message = approvalOf(request, authority)
    if (!message) return
    const approved = { type: 'Approved', status: 'True', reason: 'AutoApproved', message }
    const { resourceVersion } = request.metadata!
    const conditions = [...conditionsOf(request), approved]
    const patch = { metadata: { resourceVersion }, status: { conditions } }
    await writer.patchSubresource(certificatesigningrequests, nameOf(request), 'approval', patch)
  }

  const sign = async (request: CertificateSigningRequest, writer: Writer) => {
    const { signerName, usages = [], expirationSeconds } = request.spec
    const pem = pemOf(request)
    const wrong = builtInSigners[signerName]!(authority.subjectOf(pem), usages)
    if (wrong) return await fail(request, writer, { reason: 'SignerValidationFailure', message: wrong })
    const askedMs = (expirationSeconds ?? Number.POSITIVE_INFINITY) * 1000
    const lifetimeMs = Math.max(shortestLifeMs, Math.min(askedMs, longestLifeMs))
    const certificate = Buffer.from(await authority.sign(pem, usages, lifetimeMs, request.spec.username)).toString(
      'base64',
    )
    log.info('a certificate was signed', { request: nameOf(request), signer: signerName })
    await writer.updateStatus(certificatesigningrequests, { ...request, status: { ...request.status, certificate } })
  }

  const fail = async (request: CertificateSigningRequest, writer: Writer, why: { reason: string; message: string }) => {
    const failed = { type: 'Failed', status: 'True', ...why, lastUpdateTime: timestamp(clock.nowMs()) }
    const status = { ...request.status, conditions: [...conditionsOf(request), failed] }
    await writer.updateStatus(certificatesigningrequests, { ...request, status })
  }

  const judge = async (request: CertificateSigningRequest, writer: Writer, isApproved: boolean) => {
    if (!builtInSigners[request.spec.signerName]) return
    if (!(await authority.isRequesterProven(request))) return await fail(request, writer, unproven)
    await (isApproved ? sign : approve)(request, writer)
  }

  return {
    name: 'certificate-controller',
    watches: [watch(certificatesigningrequests, (request: CertificateSigningRequest) => [nameOf(request)])],
    async reconcile(name, writer) {
      const request = requests.get(name)
      if (!request) return undefined
      const leftMs = endMs(request) - clock.nowMs()
      if (leftMs < 0) {
        await writer.delete(certificatesigningrequests, request)
        return undefined
      }
      const has = (type: string) => conditionsOf(request).some((condition) => condition.type === type)
      if (!request.status?.certificate && !has('Denied') && !has('Failed')) {
        await judge(request, writer, has('Approved'))
      }
      return Math.min(leftMs + 1, longestWaitMs)
    },
  }
}

const pemOf = ({ spec }: CertificateSigningRequest) => Buffer.from(spec.request, 'base64').toString()

const conditionsOf = ({ status }: CertificateSigningRequest): CertificateSigningRequestCondition[] =>
  status?.conditions ?? []

/** Why nobody needs to be asked; undefined: somebody does. */
function approvalOf(
  request: CertificateSigningRequest,
  { subjectOf, mayRequest }: Pick<ClusterAuthority, 'subjectOf' | 'mayRequest'>,
): string | undefined {
  const { signerName, usages = [], username = '', groups = [] } = request.spec
  if (signerName !== kubeletClientSigner) return undefined
  const subject: RequestedSubject = subjectOf(pemOf(request))
  if (builtInSigners[signerName]!(subject, usages)) return undefined
  const requester = { name: username, groups }
  if (subject.commonName === username && mayRequest(requester, 'selfnodeclient')) {
    return 'Auto approving self kubelet client certificate after SubjectAccessReview.'
  }
  if (!mayRequest(requester, 'nodeclient')) return undefined
  return 'Auto approving kubelet client certificate after SubjectAccessReview.'
}

/** When it is of no more use to anybody. */
function endMs(request: CertificateSigningRequest): number {
  const { certificate } = request.status ?? {}
  const conditions = conditionsOf(request)
  if (conditions.length === 0) return Date.parse(request.metadata?.creationTimestamp ?? '') + dayMs
  const ends = conditions.flatMap(({ type, lastUpdateTime }) => {
    const sinceMs = Date.parse(lastUpdateTime ?? '')
    if (type === 'Denied' || type === 'Failed') return [sinceMs + hourMs]
    if (type !== 'Approved') return []
    return certificate ? [sinceMs + hourMs, validToMs(certificate)] : [sinceMs + dayMs]
  })
  return Math.min(...ends.filter((ms) => !Number.isNaN(ms)))
}

function validToMs(certificate: string): number {
  try {
    return Date.parse(new X509Certificate(Buffer.from(certificate, 'base64')).validTo)
  } catch {
    return Number.NaN
  }
}
