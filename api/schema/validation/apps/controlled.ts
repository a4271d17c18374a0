/** What Deployments and their like share. */
import { isEqualJson } from '../../../object/json-value.ts'
import type { PodTemplateSpec } from '../../generated/types/core-v1.ts'
import type { LabelSelector } from '../../generated/types/meta-v1.ts'
import { validatePodTemplate } from '../pod/pod.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { percent } from '../rule/format.ts'
import { validateSelector } from '../rule/metadata.ts'

/** True when the labels satisfy all requirements. An empty selector selects everything. */
export function selects(selector: LabelSelector, labels: Record<string, string>): boolean {
  if (!Object.entries(selector.matchLabels ?? {}).every(([key, value]) => labels[key] === value)) return false
  return (selector.matchExpressions ?? []).every(({ key, operator, values = [] }) => {
    const value = labels[key]
    if (operator === 'In') return value !== undefined && values.includes(value)
    if (operator === 'NotIn') return value === undefined || !values.includes(value)
    return (operator === 'Exists') === (value !== undefined)
  })
}

interface Controlled {
  selector?: LabelSelector
  template?: PodTemplateSpec
}

/** Of a selector that may be left out. True when it can be read: else it is not said what it does not select. */
export function validateOptionalSelector(
  selector: LabelSelector | undefined,
  path: string,
  errors: FieldErrors,
): boolean {
  const known = errors.causes.length
  if (selector) validateSelector(selector, path, errors)
  return errors.causes.length === known
}

export function validateSelected(selector: LabelSelector | undefined, template: PodTemplateSpec, errors: FieldErrors) {
  const labels = template.metadata?.labels ?? {}
  if (selector && selects(selector, labels)) return
  errors.invalid('spec.template.metadata.labels', labels, '`selector` does not match template `labels`')
}

export function refuseEmpty(selector: LabelSelector | undefined, owner: string, errors: FieldErrors): void {
  const isEmpty = selector && !Object.keys(selector.matchLabels ?? {}).length && !selector.matchExpressions?.length
  if (isEmpty) errors.invalid('spec.selector', selector, `empty selector is invalid for ${owner}`)
}

/** A selector that picks the template's pods. True when the template is to be looked into. */
export function validateControlled(spec: Controlled, owner: string, detail: string, errors: FieldErrors): boolean {
  const { selector, template = {} } = spec
  if (!selector) errors.required('spec.selector')
  const isReadable = validateOptionalSelector(selector, 'spec.selector', errors)
  refuseEmpty(selector, owner, errors)
  if (isReadable) validateSelected(selector, template, errors)
  else errors.invalid('spec.selector', selector, detail)
  return isReadable
}

/** A template whose pods are restarted for ever. */
export function validateAlwaysRestartTemplate(template: PodTemplateSpec, kind: string, errors: FieldErrors): void {
  validatePodTemplate(template, 'spec.template', errors)
  forbidActiveDeadline(template, kind, errors)
}

export function forbidActiveDeadline({ spec }: PodTemplateSpec, kind: string, errors: FieldErrors): void {
  const policy = spec?.restartPolicy ?? ''
  if (policy !== 'Always') errors.notSupported('spec.template.spec.restartPolicy', policy, ['Always'])
  if (spec?.activeDeadlineSeconds !== undefined) {
    errors.forbidden('spec.template.spec.activeDeadlineSeconds', `activeDeadlineSeconds in ${kind} is not Supported`)
  }
}

/** How many a count or a percentage says; text that is none of them counts as nothing. */
export function amountOf(share: number | string | undefined): number {
  if (typeof share === 'number') return share
  return share !== undefined && /^\d+%?$/.test(share) ? Number.parseInt(share, 10) : 0
}

/** A count or a percentage. */
export function validateIntOrPercent(share: number | string | undefined, path: string, errors: FieldErrors): void {
  if (typeof share === 'number') errors.nonNegative(path, share)
  else if (share !== undefined) errors.invalidAll(path, share, percent(share))
}

export function validateAtMost100Percent(share: number | string | undefined, path: string, errors: FieldErrors): void {
  const isMore = typeof share === 'string' && share.endsWith('%') && amountOf(share) > 100
  if (isMore) errors.invalid(path, share, 'must not be greater than 100%')
}

interface Selecting {
  spec?: { selector?: unknown }
}

export function validateSelectorUpdate(object: Selecting, current: Selecting, errors: FieldErrors): void {
  if (current.spec && !isEqualJson(object.spec?.selector, current.spec.selector)) {
    errors.invalid('spec.selector', object.spec?.selector ?? null, 'field is immutable')
  }
}
