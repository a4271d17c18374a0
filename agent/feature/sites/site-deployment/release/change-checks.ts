/** Checks of SiteStacks and Sites that need other objects. */

import { boundSiteOf, siteLabel } from '../../../../../api/object/site.ts'
import { type Site, sites } from '../../../../../api/object/site-kind.ts'
import { forbidden } from '../../../../../api/object/status.ts'
import type { AdmissionRequest } from '../../../../../api/resource/admission.ts'
import { namespaces } from '../../../../../api/schema/generated/resources.ts'
import { nameOf } from '../../../../control/object/meta.ts'
import { labelPredicate } from '../../../../control/object/selector.ts'
import { type SiteDeployment, siteDeployments } from '../shared/kind.ts'
import { defaultDeadlineSeconds, type SiteStack, siteStacks, stackOf } from '../shared/stack.ts'

const maxValueLength = 4096

function warnOfRemoval({ object, current, view, context }: AdmissionRequest): void {
  const [before, after] = [current, object] as unknown as (SiteStack | undefined)[]
  if (!before) return
  const selects = (stack: SiteStack | undefined, site: string): boolean => {
    const stored = view.get(sites, '', site)?.object
    return (
      !!stack &&
      !!stored &&
      labelPredicate(stack.spec.siteSelector ?? {})({ ...stored.metadata.labels, [siteLabel]: site })
    )
  }
  const stopped = view
    .list(namespaces)
    .flatMap((one) => (stackOf(one) === nameOf(before) && boundSiteOf(one)) || [])
    .filter((site) => selects(before, site) && !selects(after, site))
  if (stopped.length < 2) return
  const names = stopped.sort().slice(0, 5).join(', ') + (stopped.length > 5 ? ' and others' : '')
  const seconds = after?.spec.progressDeadlineSeconds ?? defaultDeadlineSeconds
  context.warn(
    `this stops the application in ${stopped.length} sites (${names}): one now, and the others in waves every ${seconds} s. To take it back, apply the earlier SiteStack`,
  )
}

function warnOfSiteValues({ object, current, view, context }: AdmissionRequest): void {
  const [before, after] = [current, object].map((one) => (one as Site | undefined)?.spec?.values ?? {})
  const changed = Object.entries(after!).filter(([name, value]) => before![name] !== value)
  if (changed.length === 0) return
  const stacks = view.list(siteStacks) as unknown as SiteStack[]
  const users = [...stacks, ...(view.list(siteDeployments) as unknown as SiteDeployment[])]
  for (const [name, value] of changed.slice(0, 20)) {
    const other = stacks.find(({ spec }) => typeof (spec.values?.[name] ?? value) !== typeof value)
    if (other)
      context.warn(
        `spec.values.${name}: it is a ${typeof value}, but its default in the SiteStack ${nameOf(other)} is not`,
      )
    else if (users.length > 0 && !users.some(({ spec }) => Object.hasOwn(spec.values ?? {}, name)))
      context.warn(`spec.values.${name}: no SiteStack or SiteDeployment declares this name yet`)
  }
}

const valuesOf = (object: unknown): unknown[] => {
  const { values = {}, overrides = [] } = (object as SiteStack | undefined)?.spec ?? {}
  return [values, ...overrides.map((one) => one.values ?? {})].flatMap(Object.values)
}

function checkValueTypes({ definition, object }: AdmissionRequest): void {
  const refuse = (why: string) => forbidden(definition, nameOf(object!), why)
  const values = valuesOf(object)
  if (values.some((one) => typeof one === 'object')) throw refuse('each value must be text, a number or a boolean')
  if (definition.resource === siteStacks.resource && values.some((one) => String(one).length > maxValueLength))
    throw refuse(`a value may have at most ${maxValueLength} characters: use a ConfigMap`)
}

/** For a write of a SiteStack or a Site. */
export function checkChange(request: AdmissionRequest): void {
  if (request.definition.resource === siteStacks.resource) warnOfRemoval(request)
  else warnOfSiteValues(request)
  if (request.object) checkValueTypes(request)
}
