import { siteOf } from '../../../../../api/object/site.ts'
import { sites } from '../../../../../api/object/site-kind.ts'
import { forbidden } from '../../../../../api/object/status.ts'
import type { AdmissionPlugin } from '../../../../../api/resource/admission.ts'
import { nodes } from '../../../../../api/schema/generated/resources.ts'

/** The leader would create the Site again without its labels, and SiteDeployments that select by them would delete their pods. */
export const siteDeletionGuard: AdmissionPlugin = {
  name: 'SiteDeletion',
  validate({ operation, definition, current, context, view }) {
    if (operation !== 'DELETE' || definition.group !== sites.group || definition.resource !== sites.resource) return
    const name = current?.metadata.name ?? ''
    const names = view.list(nodes).flatMap((node) => (siteOf(node) === name ? node.metadata.name! : []))
    if (context.isTrusted || names.length === 0) return
    throw forbidden(
      definition,
      name,
      `the site still has nodes (${names.slice(0, 5).join(', ')}): remove them with skein node remove --drain, or move them to another site`,
    )
  },
}
