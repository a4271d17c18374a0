/** Upstream: pkg/apis/batch/validation/validation.go. */
import { copyJson, isEqualJson } from '../../../object/json-value.ts'
import type * as batch from '../../generated/types/batch-v1.ts'
import type { Container, PodSpec } from '../../generated/types/core-v1.ts'
import type { LabelSelector } from '../../generated/types/meta-v1.ts'
import { selects, validateOptionalSelector, validateSelected } from '../apps/controlled.ts'
import { validatePodTemplate } from '../pod/pod.ts'
import { FieldErrors } from '../rule/field-error.ts'
import { dnsLabel, dnsSubdomain } from '../rule/format.ts'
import { validateFailurePolicy, validateSuccessPolicy } from './job-policy.ts'

const maxParallelIndexed = 100_000
/** Above so many completions, failures and pods at once are limited to a tenth: all are told in the status. */
const manyCompletions = 100_000
const maxOfMany = 10_000
const maxManagerLength = 63

export function validateJob(job: batch.Job, errors: FieldErrors): void {
  const { metadata, spec = {} as batch.JobSpec } = job
  if (spec.selector && !spec.manualSelector) validateGenerated(job, spec.selector, errors)
  validateJobSpec(spec, 'spec', errors)
  if (!spec.selector) errors.required('spec.selector')
  if (validateOptionalSelector(spec.selector, 'spec.selector', errors)) {
    validateSelected(spec.selector, spec.template ?? {}, errors)
  }
  if (spec.completionMode !== 'Indexed' || !spec.completions || spec.completions < 0) return
  const hostname = `${metadata?.name}-${spec.completions - 1}`
  if (dnsLabel(hostname).length > 0) {
    const detail = `will not able to create pod with invalid DNS label: ${hostname}`
    errors.invalid('metadata.name', metadata?.name, detail)
  }
}

/**
 * What a job's strategy has written into the template: a client may have sent something else. The prefixed names are
 * younger, and jobs are there without them. Upstream: validateGeneratedSelector.
 */
function validateGenerated({ metadata, spec }: batch.Job, selector: LabelSelector, errors: FieldErrors): void {
  const { uid = '', name = '' } = metadata ?? {}
  const path = 'spec.template.metadata.labels'
  const labels = spec?.template?.metadata?.labels ?? {}
  if (!uid) errors.required('metadata.uid')
  const old = { 'controller-uid': uid, 'job-name': name }
  const expected = { ...old, 'batch.kubernetes.io/controller-uid': uid, 'batch.kubernetes.io/job-name': name }
  for (const [key, value] of Object.entries(expected)) {
    if (labels[key] === undefined) errors.required(`${path}[${key}]`, `must be '${value}'`)
    else if (labels[key] !== value) errors.invalid(`${path}[${key}]`, labels[key], `must be '${value}'`)
  }
  if (validateOptionalSelector(selector, '', new FieldErrors()) && !selects(selector, expected)) {
    errors.invalid('spec.selector', selector, '`selector` not auto-generated')
  }
}

const counts = [
  ...(['parallelism', 'completions', 'activeDeadlineSeconds', 'backoffLimit', 'ttlSecondsAfterFinished'] as const),
  ...(['backoffLimitPerIndex', 'maxFailedIndexes'] as const),
]

const ofIndexed = ['backoffLimitPerIndex', 'maxFailedIndexes', 'successPolicy'] as const

export function validateJobSpec(spec: batch.JobSpec, path: string, errors: FieldErrors): void {
  for (const name of counts) errors.nonNegative(`${path}.${name}`, spec[name])
  if (spec.maxFailedIndexes !== undefined && spec.backoffLimitPerIndex === undefined) {
    errors.required(`${path}.backoffLimitPerIndex`, 'when maxFailedIndexes is specified')
  }
  if (spec.managedBy !== undefined) validateManager(spec.managedBy, `${path}.managedBy`, errors)
  const { completionMode: mode } = spec
  errors.supported(`${path}.completionMode`, mode, ['Indexed', 'NonIndexed'])
  if (mode === 'Indexed') validateIndexed(spec, path, errors)
  else {
    const isKnown = mode === undefined || mode === 'NonIndexed'
    for (const name of isKnown ? ofIndexed : (['successPolicy'] as const)) {
      if (spec[name] !== undefined) errors.invalid(`${path}.${name}`, spec[name], 'requires indexed completion mode')
    }
  }
  if (spec.podFailurePolicy) validateFailurePolicy(spec, `${path}.podFailurePolicy`, errors)
  const { podReplacementPolicy: replacement } = spec
  if (replacement !== undefined) {
    const policies = spec.podFailurePolicy ? ['Failed'] : ['Failed', 'TerminatingOrFailed']
    if (!policies.includes(replacement)) errors.notSupported(`${path}.podReplacementPolicy`, replacement, policies)
  }
  validatePodTemplate(spec.template ?? {}, `${path}.template`, errors)
  const policy = spec.template?.spec?.restartPolicy
  const at = `${path}.template.spec.restartPolicy`
  if (!policy || policy === 'Always') errors.required(at, 'valid values: "OnFailure", "Never"')
  else if (policy !== 'OnFailure' && policy !== 'Never') errors.notSupported(at, policy, ['OnFailure', 'Never'])
  else if (policy === 'OnFailure' && spec.podFailurePolicy) {
    errors.invalid(at, policy, 'only "Never" is supported when podFailurePolicy is specified')
  }
}

/** Another controller than Skein's, such as a queue's. */
function validateManager(name: string, path: string, errors: FieldErrors): void {
  const slash = name.indexOf('/')
  if (name === '') errors.required(path)
  else if (slash <= 0 || slash === name.length - 1) {
    errors.invalid(path, name, 'must be a domain-prefixed path (such as "acme.io/foo")')
  } else {
    const [domain, rest] = [name.slice(0, slash), name.slice(slash + 1)]
    errors.invalidAll(path, domain, dnsSubdomain(domain))
    if (!/^[A-Za-z0-9/\-._~%!$&'()*+,;=:]+$/.test(rest)) errors.invalid(path, rest, 'Invalid path')
  }
  if (name.length > maxManagerLength) errors.tooLong(path, maxManagerLength)
}

function validateIndexed(spec: batch.JobSpec, path: string, errors: FieldErrors): void {
  const { completions, parallelism = 0, maxFailedIndexes: failed } = spec
  const atMost = (name: 'parallelism' | 'maxFailedIndexes', limit: number, when = '') => {
    if ((spec[name] ?? 0) <= limit) return
    errors.invalid(`${path}.${name}`, spec[name], `must be less than or equal to ${limit}${when}`)
  }
  if (completions === undefined) errors.required(`${path}.completions`, 'when completion mode is Indexed')
  atMost('parallelism', maxParallelIndexed, ' when completion mode is Indexed')
  if (completions !== undefined && failed !== undefined && failed > completions) {
    errors.invalid(`${path}.maxFailedIndexes`, failed, 'must be less than or equal to completions')
  }
  atMost('maxFailedIndexes', maxParallelIndexed)
  if ((completions ?? 0) > manyCompletions && spec.backoffLimitPerIndex !== undefined) {
    const detail = `must be specified when completions is above ${manyCompletions}`
    if (failed === undefined) errors.required(`${path}.maxFailedIndexes`, detail)
    const when = ` when completions are above ${manyCompletions} and used with backoff limit per index`
    if (parallelism <= maxParallelIndexed) atMost('parallelism', maxOfMany, when)
    atMost('maxFailedIndexes', maxOfMany, when)
  }
  if (spec.successPolicy) validateSuccessPolicy(spec, `${path}.successPolicy`, errors)
}

const fixed = [
  ...(['selector', 'completionMode', 'podFailurePolicy', 'backoffLimitPerIndex', 'managedBy'] as const),
  'successPolicy' as const,
]

export function validateJobUpdate(job: batch.Job, current: batch.Job, errors: FieldErrors): void {
  const { spec } = job
  const { spec: before, status } = current
  if (!spec || !before) return
  if (spec.completions !== before.completions) {
    if (spec.completionMode !== 'Indexed')
      errors.invalid('spec.completions', spec.completions ?? null, 'field is immutable')
    else if (spec.completions !== undefined && spec.completions !== spec.parallelism) {
      errors.invalid('spec.completions', spec.completions, 'can only be modified in tandem with spec.parallelism')
    }
  }
  for (const name of fixed) {
    if (!isEqualJson(spec[name], before[name])) errors.invalid(`spec.${name}`, spec[name] ?? null, 'field is immutable')
  }
  // Queues such as Kueue's decide where a job runs, and with how much, before they let it begin.
  const isSuspended = (status?.conditions ?? []).some((one) => one.type === 'Suspended' && one.status === 'True')
  const isWaiting = before.suspend === true && !status?.active && (!status?.startTime || isSuspended)
  if (!isWaiting) {
    if (!isEqualJson(spec.template, before.template)) {
      errors.invalid('spec.template', spec.template, 'field is immutable')
    }
    return
  }
  const [now, old] = [spec.template?.spec, before.template?.spec]
  if (now && old && !isEqualJson(now, withAllowedChanges(old, now))) {
    errors.invalid('spec.template.spec', now, 'field is immutable')
  }
}

/** The old pods with all that may change as in the new ones. */
function withAllowedChanges(old: PodSpec, spec: PodSpec): PodSpec {
  const before = copyJson(old)
  for (const name of ['nodeSelector', 'tolerations', 'schedulingGates'] as const) {
    Object.assign(before, { [name]: spec[name] })
  }
  const { nodeAffinity: _, ...others } = before.affinity ?? {}
  const { nodeAffinity } = spec.affinity ?? {}
  const isNone = !spec.affinity && Object.keys(others).length === 0
  before.affinity = isNone ? undefined : { ...others, nodeAffinity }
  const takeResources = (list: Container[] = [], now: Container[] = []) => {
    if (list.length !== now.length) return
    for (const [i, one] of list.entries()) if (one.name === now[i]!.name) one.resources = now[i]!.resources
  }
  takeResources(before.containers, spec.containers)
  takeResources(before.initContainers, spec.initContainers)
  return before
}
