import {
  autonomyLabel,
  bindingLabels,
  boundSiteLabel,
  boundSiteOf,
  declinesProtection,
  isComposeProject,
  protectLabel,
  siteLabel,
  siteOf,
} from '../../../../../api/object/site.ts'
import { type Site, sites } from '../../../../../api/object/site-kind.ts'
import { forbidden } from '../../../../../api/object/status.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../../../../../api/resource/admission.ts'
import type { ClusterView } from '../../../../../api/resource/definition.ts'
import { nodes } from '../../../../../api/schema/generated/resources.ts'
import { nameOf } from '../../../../control/object/meta.ts'
import { bindingRefusal, isSystemNamespace } from './binding-rules.ts'

/** The site of `skein protect --all`. A Site without nodes, as from another cluster's export, would strand every new pod. */
export function protectingSite(view: Pick<ClusterView, 'list'>): string | undefined {
  return (view.list(sites) as Site[])
    .flatMap((site) => (site.spec?.protectsNamespaces ? nameOf(site) : []))
    .sort()
    .find((name) => view.list(nodes).some((node) => siteOf(node) === name))
}

/** Protects each new namespace after `skein protect --all`, and keeps it protected until it declines. */
export const newNamespaces: AdmissionPlugin = {
  name: 'ProtectNewNamespaces',
  mutate(request) {
    const { definition, object, current, context, view } = request
    // An undo brings a namespace back as it was.
    if (!object || definition.group !== '' || definition.resource !== 'namespaces' || context.isStaged) return
    const choice = object.metadata.labels?.[protectLabel]
    if (choice !== undefined && choice !== 'false' && choice !== current?.metadata.labels?.[protectLabel])
      throw forbidden(definition, nameOf(object), `the label ${protectLabel} can only be "false": change or remove it`)
    if (declinesProtection(object)) {
      if (!current || declinesProtection(current) || siteOf(object) !== siteOf(current)) return
      const { [siteLabel]: _site, [boundSiteLabel]: _bound, ...labels } = object.metadata.labels!
      object.metadata.labels = labels
      return
    }
    const site = siteOf(object) === undefined ? protectingSite(view) : undefined
    if (site !== undefined && (current ? staysProtected(request, site) : startsProtected(request, site)))
      object.metadata.labels = { ...object.metadata.labels, ...bindingLabels(site) }
  },
}

/** `kubectl replace` drops the label without naming it. */
function staysProtected({ current, context }: AdmissionRequest, site: string): boolean {
  if (boundSiteOf(current) !== site) return false
  context.warn(
    `the namespace stays protected, as skein protect --all asks: to end that, label it ${protectLabel}=false`,
  )
  return true
}

function startsProtected({ object, context, view }: AdmissionRequest, site: string): boolean {
  const name = nameOf(object!)
  if (isSystemNamespace(name) || isComposeProject(object)) return false
  // An autonomous namespace is meant for several sites.
  if (object!.metadata.labels?.[autonomyLabel] !== undefined) return false
  const refusal = bindingRefusal(view, name, site)
  if (refusal) context.warn(`the namespace is not protected: ${refusal}, and run skein protect --all`)
  else if (view.list(nodes).some((node) => (siteOf(node) ?? site) !== site))
    context.warn(
      `the namespace is protected in the site ${site}, so its pods run only there: for other sites, change its label ${siteLabel}, or label it ${protectLabel}=false`,
    )
  return !refusal
}
