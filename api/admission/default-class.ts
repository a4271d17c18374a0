import { isEdgeNode } from '../object/edge-node.ts'
import type { ApiObject } from '../object/object.ts'
import { boundSiteOf, classChosenAnnotation, classDefaultedAnnotation, siteOf } from '../object/site.ts'
import { qualifiedResource } from '../object/status.ts'
import { protectedClassName, volumeDriver } from '../object/volume-kind.ts'
import type { AdmissionPlugin } from '../resource/admission.ts'
import type { ClusterView } from '../resource/definition.ts'
import { ingressclasses, namespaces, nodes, persistentvolumes, storageclasses } from '../schema/generated/resources.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../schema/generated/types/core-v1.ts'

interface Defaulted {
  classes: { group: string; resource: string }
  /** Any of them marks a class as the default. */
  marks: string[]
  field: 'storageClassName' | 'ingressClassName'
  /** By which a class was named before there was a field. */
  annotation: string
}

const defaulted: Record<string, Defaulted | undefined> = {
  persistentvolumeclaims: {
    classes: storageclasses,
    marks: ['storageclass.kubernetes.io/is-default-class', 'storageclass.beta.kubernetes.io/is-default-class'],
    field: 'storageClassName',
    annotation: 'volume.beta.kubernetes.io/storage-class',
  },
  'ingresses.networking.k8s.io': {
    classes: ingressclasses,
    marks: ['ingressclass.kubernetes.io/is-default-class'],
    field: 'ingressClassName',
    annotation: 'kubernetes.io/ingress.class',
  },
}

/**
 * Claims and ingresses that name no class get the default one. Upstream: plugin/pkg/admission/storage/storageclass,
 * plugin/pkg/admission/network/defaultingressclass.
 */
export const defaultClass: AdmissionPlugin = {
  name: 'DefaultClass',
  mutate({ operation, definition, subresource, object, current, context, view, isReinvoked }) {
    const rule = defaulted[qualifiedResource(definition)]
    if (!rule || subresource !== '' || !object) return
    // The binder gives the default to a PVC that is older than the StorageClass, as in a new cluster.
    if (operation === 'UPDATE' && context.isTrusted && current?.spec?.[rule.field] === undefined)
      chooseBuiltIn(view, object)
    if (operation !== 'CREATE') return
    const isNamed =
      object.spec?.[rule.field] !== undefined || object.metadata.annotations?.[rule.annotation] !== undefined
    const { metadata, spec } = object
    // After a webhook, the class may be the default of the first pass. A PVC that names its volume only repeats that volume's class.
    if (!isReinvoked && spec?.storageClassName === 'local-path' && !spec.volumeName)
      metadata.annotations = { ...metadata.annotations, [classChosenAnnotation]: 'true' }
    const name = isNamed ? undefined : (classOfVolume(view, object) ?? newestDefault(view, rule))
    if (name === undefined) return
    object.spec = { ...object.spec, [rule.field]: name }
    chooseBuiltIn(view, object)
  },
}

/** Chooses between the two built-in defaults. Any other default is an administrator's choice. */
function chooseBuiltIn(view: ClusterView, object: ApiObject): void {
  const given = object.spec?.storageClassName
  if ((given !== 'local-path' && given !== protectedClassName) || classOfVolume(view, object) !== undefined) return
  const site = boundSiteOf(view.get(namespaces, '', object.metadata.namespace ?? '')?.object)
  const isProtected = (given === protectedClassName || site) && canProtect(view, object as PersistentVolumeClaim, site)
  if (!isProtected && !view.get(storageclasses, '', 'local-path')) return
  object.spec = { ...object.spec, storageClassName: isProtected ? protectedClassName : 'local-path' }
  if (isProtected) object.metadata.annotations = { ...object.metadata.annotations, [classDefaultedAnnotation]: 'true' }
}

/**
 * A PVC with a selector, a block mode or attributes gets the protected class too, which waits and says why. A folder would ignore them.
 * The class is permanent, so a site that has one server or none may get it too. A site of edge nodes holds only folders.
 */
function canProtect(view: ClusterView, { metadata, spec = {} }: PersistentVolumeClaim, site?: string): boolean {
  const isEphemeral = metadata?.ownerReferences?.some(({ kind, controller }) => kind === 'Pod' && controller)
  if ((isEphemeral && !spec.dataSource && !spec.dataSourceRef) || spec.volumeName) return false
  const members = site ? view.list(nodes).filter((node) => siteOf(node) === site) : []
  if (members.length > 0 && members.every(isEdgeNode)) return false
  return view.get(storageclasses, '', protectedClassName)?.object.provisioner === volumeDriver
}

/** A claim for a volume that is there is of that volume's class: by another one it would wait for ever. */
function classOfVolume(view: ClusterView, { kind, spec }: ApiObject): string | undefined {
  if (kind !== 'PersistentVolumeClaim' || typeof spec?.volumeName !== 'string' || spec.volumeName === '')
    return undefined
  const volume = view.get(persistentvolumes, '', spec.volumeName)?.object as PersistentVolume | undefined
  return volume && (volume.spec?.storageClassName ?? '')
}

/** Of several, the one that was made last: whoever marked it meant to replace the others. */
function newestDefault(view: ClusterView, { classes, marks }: Defaulted): string | undefined {
  const isDefault = ({ metadata }: ApiObject) => marks.some((mark) => metadata.annotations?.[mark] === 'true')
  const madeMs = ({ metadata }: ApiObject) => Date.parse(metadata.creationTimestamp ?? '')
  const [newest] = view
    .list(classes)
    .filter(isDefault)
    .sort((a, b) => madeMs(b) - madeMs(a) || (a.metadata.name! < b.metadata.name! ? -1 : 1))
  return newest?.metadata.name
}
