import { provisionsFolders } from '../../../../../api/object/local-path.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import { classChosenAnnotation } from '../../../../../api/object/site.ts'
import { volumeDriver } from '../../../../../api/object/volume-kind.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../../../../../api/resource/admission.ts'
import {
  namespaces,
  persistentvolumes,
  statefulsets,
  storageclasses,
} from '../../../../../api/schema/generated/resources.ts'
import type { StatefulSet } from '../../../../../api/schema/generated/types/apps-v1.ts'
import type { PersistentVolume } from '../../../../../api/schema/generated/types/core-v1.ts'
import {
  bindCompletedAnnotation,
  localPathProvisioner,
  provisionedByAnnotation,
  provisionerAnnotation,
  selectedNodeAnnotation,
} from '../../../../control/object/volume-match.ts'
import type { HistorySources } from '../model/query-context.ts'
import { awaitsUndoAnnotation, isReconciled, releaseOf } from '../model/reconcilers.ts'
import type { FormerData } from './former-data.ts'
import { dropForgedMarks } from './own-marks.ts'

const isController = ({ context }: AdmissionRequest): boolean => context.user.name.startsWith('system:serviceaccount:')

/** The PVC says where its data comes from, or is meant to be empty each time. */
function hasOwnPlan({ metadata, spec = {} }: ApiObject): boolean {
  const { labels = {}, annotations = {}, ownerReferences = [] } = metadata
  const hasSource = spec.volumeName || spec.selector || spec.dataSource || spec.dataSourceRef
  const isHook = 'helm.sh/hook' in annotations || 'argocd.argoproj.io/hook' in annotations
  const isEphemeral = ownerReferences.some(({ kind }) => kind === 'Pod')
  return Boolean(hasSource) || isHook || isEphemeral || 'velero.io/restore-name' in labels
}

const isExported = ({ metadata, spec }: ApiObject): boolean =>
  Boolean(spec?.volumeName && metadata.annotations?.[bindCompletedAnnotation])

/** A PV of Skein's own provisioners that was first made for another PVC object. */
function isReturning({ metadata, spec }: PersistentVolume): boolean {
  const provisioner = metadata?.annotations?.[provisionedByAnnotation] ?? ''
  const uid = spec?.claimRef?.uid
  return [localPathProvisioner, volumeDriver].includes(provisioner) && Boolean(uid) && metadata!.name !== `pvc-${uid}`
}

function isTemplateOf({ metadata, spec }: StatefulSet, claim: string): boolean {
  const stem = claim.replace(/-\d+$/, '')
  return spec?.volumeClaimTemplates?.some((one) => stem === `${one.metadata?.name}-${metadata?.name}`) ?? false
}

/** A PVC from a template has no reconciler's label, and neither has a namespace that Argo CD or a HelmRelease creates itself. */
function reconciledObjects({ object, view, namespace }: AdmissionRequest): ApiObject[] {
  const name = object!.metadata.name ?? ''
  const sets = view.list(statefulsets, namespace).filter((set) => isTemplateOf(set as unknown as StatefulSet, name))
  const all = [object, ...sets, view.get(namespaces, '', namespace)?.object]
  return all.filter((one) => isReconciled(one) || releaseOf(one)) as ApiObject[]
}

function hasRetainedVolume({ object, view, namespace }: AdmissionRequest): boolean {
  return view.list(persistentvolumes).some((volume) => {
    const { claimRef, persistentVolumeReclaimPolicy } = (volume as unknown as PersistentVolume).spec ?? {}
    const isOwn = claimRef?.namespace === namespace && claimRef?.name === object!.metadata.name
    return isOwn && persistentVolumeReclaimPolicy === 'Retain'
  })
}

/** The first PVC of each template stands for the others. */
function firstClaimsOf({ metadata, spec }: StatefulSet): string[] {
  const templates = spec?.volumeClaimTemplates ?? []
  return templates.map((one) => `${one.metadata?.name}-${metadata?.name}-${spec?.ordinals?.start ?? 0}`)
}

/** The node that the scheduler is choosing for a volume of Skein's own provisioners. */
function newlySelectedNode({ object, current, view }: AdmissionRequest): string | undefined {
  const selected = object!.metadata.annotations?.[selectedNodeAnnotation]
  if (selected === current?.metadata.annotations?.[selectedNodeAnnotation]) return undefined
  const provisioner = String(view.get(storageclasses, '', String(object!.spec?.storageClassName))?.object.provisioner)
  return provisionsFolders(provisioner) || provisioner === volumeDriver ? selected : undefined
}

/** Makes a re-created PVC wait for its former volume instead of getting an empty one. See DESIGN.md. */
export function recreatedClaimGuard(sources: HistorySources): AdmissionPlugin {
  function hold(request: AdmissionRequest, claim: ApiObject, former: FormerData): void {
    const { volume, revision, folderNode } = former
    // With this mark, a PVC without its PV would be Lost.
    delete claim.metadata.annotations?.[bindCompletedAnnotation]
    // The default class would be local-path even where PVCs are mirrored, because the PVC names a volume.
    const storageClassName = claim.spec?.storageClassName ?? former.storageClassName
    claim.spec = { ...claim.spec, volumeName: volume, storageClassName }
    claim.metadata.annotations = {
      ...claim.metadata.annotations,
      // An edge node sees only the PVCs that name it, and must know what to spare on a full disk.
      ...(folderNode && { [selectedNodeAnnotation]: folderNode, [provisionerAnnotation]: localPathProvisioner }),
      [awaitsUndoAnnotation]: String(revision),
    }
    request.context.warn(`the PVC waits for its earlier data: run skein undo ${revision}, or delete it to start empty`)
  }
  async function createClaim(request: AdmissionRequest, claim: ApiObject): Promise<void> {
    if (claim.metadata.annotations?.[classChosenAnnotation])
      await (await import('./empty-start.ts')).unmarkConverted(sources, request)
    const reconciled = isController(request) ? reconciledObjects(request) : undefined
    const mayWait = reconciled ? reconciled.length > 0 || hasRetainedVolume(request) : releaseOf(claim)
    const former = mayWait && (await (await import('./former-data.ts')).findFormerData(sources, request, reconciled))
    if (former) hold(request, claim, former)
    else if (!reconciled) await warn(request, [claim.metadata.name ?? ''])
  }
  async function createExported(request: AdmissionRequest, claim: ApiObject): Promise<void> {
    const former = await (await import('./former-data.ts')).findExportedData(sources, request)
    if (former) hold(request, claim, former)
  }
  async function createVolume(volume: PersistentVolume): Promise<void> {
    if (isReturning(volume)) await (await import('./backup-record.ts')).restoreBackupRecord(sources, volume)
  }
  async function warn(request: AdmissionRequest, claims: string[]): Promise<void> {
    if (claims.length > 0) await (await import('./empty-start.ts')).warnOfEarlierData(sources, request, claims)
  }
  async function schedule(request: AdmissionRequest): Promise<void> {
    const node = newlySelectedNode(request)
    if (node) await (await import('./forgotten-data.ts')).holdForOrphan(sources, request, node)
  }
  return {
    name: 'RecreatedPersistentVolumeClaim',
    mutate(request) {
      const { operation, definition, subresource, object, context } = request
      if (!object || context.isStaged || subresource !== '') return
      if (definition.resource === 'statefulsets' && definition.group === 'apps' && operation === 'CREATE')
        return isController(request) ? undefined : warn(request, firstClaimsOf(object as unknown as StatefulSet))
      if (definition.group !== '') return
      if (definition.resource === 'persistentvolumes' && operation === 'CREATE')
        return createVolume(object as PersistentVolume)
      if (definition.resource !== 'persistentvolumeclaims') return
      dropForgedMarks(request)
      if (operation === 'CREATE' && isExported(object)) return createExported(request, object)
      if (hasOwnPlan(object)) return
      if (operation === 'CREATE') return createClaim(request, object)
      if (sources.wasRestored?.()) return schedule(request)
    },
  }
}
