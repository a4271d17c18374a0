import { missingPermission } from '../../../api/admission/permissions/object-permission.ts'
import { RbacAuthorizer } from '../../../api/auth/rbac.ts'
import { rbacSource } from '../../../api/auth/rbac-source.ts'
import type { LocalApi } from '../../../api/local/local-api.ts'
import type { ApiObject } from '../../../api/object/object.ts'
import { forbidden } from '../../../api/object/status.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../../../api/resource/admission.ts'
import { customresourcedefinitions } from '../../../api/schema/generated/resources.ts'
import { crdNameOf } from '../../control/controller-runtime/built-in-crd.ts'
import { AdminRefusal } from '../../framework/admin-rpc.ts'
import type { DeclaredCrds } from '../../framework/state/declaration.ts'

/**
 * Enables a feature for its first object, so that manifests need no command before them. The CRDs are not installed in every cluster,
 * because Helm would then refuse the charts of the projects that own these kinds. A CRD that is already stored enables nothing.
 */
export function firstObjectPlugin(api: LocalApi, all: readonly DeclaredCrds[]): AdmissionPlugin {
  const authorizer = new RbacAuthorizer(rbacSource(api.registry))
  const byName = new Map(all.flatMap((declared) => declared.resources.map((ref) => [crdNameOf(ref), declared])))
  const groups = new Set(all.flatMap(({ resources }) => resources.map(({ group }) => group)))

  async function enable(request: AdmissionRequest, declared: DeclaredCrds, crd: string): Promise<void> {
    const { definition, object, context, view } = request
    const refusal = (why: string): Error => forbidden(definition, object?.metadata.name ?? '', why)
    const missing = missingPermission(authorizer, request, 'create', customresourcedefinitions, crd)
    if (missing) throw refusal(`the first ${definition.kind} installs its CRD, and ${missing}`)
    const { leftToChart } = declared
    const installs = ({ metadata, spec }: ApiObject): boolean =>
      `${metadata.name} ${spec?.chart}`.includes(leftToChart!)
    // A HelmChart in another namespace may not install CRDs.
    const chart =
      leftToChart && view.list({ group: 'helm.cattle.io', resource: 'helmcharts' }, 'kube-system').find(installs)
    if (chart) throw refusal(`the HelmChart ${chart.metadata.name} has not installed its CRD yet: try again afterwards`)
    if (context.dryRun) return
    try {
      await declared.enable!({ kind: definition.kind, client: api.client('system:skein:crd-installer') })
    } catch (error) {
      throw error instanceof AdminRefusal ? refusal(error.message) : error
    }
  }

  return {
    name: 'FirstObject',
    validate(request) {
      const { operation, definition, view } = request
      if (operation !== 'CREATE' || !groups.has(definition.group)) return undefined
      const crd = crdNameOf(definition)
      const declared = byName.get(crd)
      return declared && !view.get(customresourcedefinitions, '', crd) ? enable(request, declared, crd) : undefined
    },
  }
}
