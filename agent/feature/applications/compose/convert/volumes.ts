import type { Volume, VolumeMount } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Host } from '../file/project.ts'
import { projectLabel } from '../model/plan.ts'
import { definitionOf, identityOf, type ServiceContext } from './context.ts'
import { objectName, shortHash } from './names.ts'
import { parseBytes, type Setting } from './setting.ts'

/** On a PVC: the volume's key `name`, by which other projects would find it in Docker. */
export const dockerNameAnnotation = 'skein.local/compose-volume'

type VolumeSource = Omit<Volume, 'name'>

export interface Mount {
  source: VolumeSource
  at: Omit<VolumeMount, 'name'>
  /** While it is empty, it gets the files that the image has at this path. */
  copiesImage?: boolean
}

export function mountsOf(context: ServiceContext): Mount[] {
  const { service } = context
  const sharedMemory = service.get('shm_size').bytes()
  return [
    ...service
      .get('volumes')
      .items()
      .flatMap((item) => mountOf(item, context) ?? []),
    ...service.get('tmpfs').items().map(tmpfsOf),
    ...(sharedMemory ? [{ source: inMemory(sharedMemory), at: { mountPath: '/dev/shm' } }] : []),
  ]
}

/** Mounts of the same source share one volume of the pod. */
export function podVolumes(mounts: Mount[]): { volumes: Volume[]; volumeMounts: VolumeMount[] } {
  const volumes = new Map<string, Volume>()
  const volumeMounts = mounts.map(({ source, at }) => {
    const name = `volume-${shortHash(source.emptyDir ? at.mountPath : JSON.stringify(source))}`
    volumes.set(name, { name, ...source })
    return { name, ...at }
  })
  return { volumes: [...volumes.values()], volumeMounts }
}

function inMemory(sizeBytes: number | undefined): VolumeSource {
  return { emptyDir: { medium: 'Memory', sizeLimit: sizeBytes ? String(sizeBytes) : undefined } }
}

function tmpfsOf(item: Setting): Mount {
  const [mountPath = '', options] = item.required().split(':')
  let sizeBytes: number | undefined
  for (const option of options?.split(',') ?? []) {
    if (option.startsWith('size='))
      sizeBytes = parseBytes(option.slice(5)) ?? item.fail('expected a size such as size=64m')
    else if (option !== 'rw' && option !== 'exec') item.note(`the option ${option} has no effect`)
  }
  return { source: inMemory(sizeBytes), at: { mountPath } }
}

function mountOf(item: Setting, context: ServiceContext): Mount | undefined {
  const mountPath = item.get('target').required()
  if (!mountPath.startsWith('/')) item.fail(`the path in the container must be absolute, not "${mountPath}"`)
  const at = { mountPath, readOnly: item.get('read_only').flag() || undefined }
  const type = item.get('type').required()
  item.get('consistency').skip()
  if (type === 'bind') return bindOf(item, at, context)
  if (type === 'tmpfs') {
    item.get('tmpfs').get('mode').note('has no effect: every user can write to the directory')
    return { source: inMemory(item.get('tmpfs').get('size').bytes()), at }
  }
  if (type !== 'volume') return item.unsupported('only the types volume, bind and tmpfs are mounted')
  item.get('bind').note('SELinux and propagation options have no effect on a named volume')
  const key = item.get('source').text()
  const source = key ? namedVolume(key, item, context) : anonymousVolume(mountPath, context)
  const subPath = item.get('volume').get('subpath').text()
  return { source, at: { ...at, subPath }, copiesImage: !item.get('volume').get('nocopy').flag() && !subPath }
}

function bindOf(item: Setting, at: Mount['at'], { project, service, plan }: ServiceContext): Mount | undefined {
  const path = item.get('source').text() ?? item.fail('a bind mount needs a source')
  if (path.endsWith('/docker.sock')) return item.unsupported('Skein has no Docker socket, so it is not mounted')
  const options = item.get('bind')
  options.get('selinux').note('the files are not relabelled for SELinux')
  checkRemotePath(item.get('source'), path, project.host)
  if (!options.get('create_host_path').flag()) {
    if (project.host.remoteNode !== undefined) plan.requiredPaths = [...(plan.requiredPaths ?? []), path]
    else if (!project.host.kindOf(path)) item.fail(`${path} does not exist; create it, or set bind.create_host_path`)
  }
  const propagation = options.get('propagation').choice(['private', 'rprivate', 'slave', 'rslave', 'shared', 'rshared'])
  let mountPropagation = propagation && !propagation.endsWith('private') ? 'HostToContainer' : undefined
  if (propagation?.endsWith('shared')) {
    if (service.get('privileged').flag()) mountPropagation = 'Bidirectional'
    else options.get('propagation').unsupported('mounts propagate to the host only with privileged: true')
  }
  return { source: { hostPath: { path } }, at: { ...at, mountPropagation } }
}

function checkRemotePath(setting: Setting, path: string, { remoteNode }: Host): void {
  if (remoteNode === undefined) return
  if (!path.startsWith('/'))
    setting.fail(
      `${path} is on this machine, but the service runs on ${remoteNode}; write an absolute path of that node, or use a named volume or configs`,
    )
  setting.note(`${path} is mounted from ${remoteNode}, not from this machine`)
}

function namedVolume(key: string, item: Setting, context: ServiceContext): VolumeSource {
  const definition = definitionOf(context.root, 'volumes', key, item)
  const identity = identityOf(definition, key)
  const name = objectName(identity.name)
  const isNamed = definition.get('name').isSet
  if (identity.isExternal) {
    context.plan.external.push({ kind: 'PersistentVolumeClaim', name })
    return { persistentVolumeClaim: { claimName: name } }
  }
  const advice = 'the volume becomes an ordinary PVC; for other storage, create a PVC and set external: true'
  if ((definition.get('driver').text() ?? 'local') !== 'local') definition.get('driver').unsupported(advice)
  const options = definition.get('driver_opts')
  const path = options.get('device').text()
  // A bind mount has no file system type, and any other mount is reported below.
  options.get('type').skip()
  if (path && /^(?:rw,)?r?bind(?:,rw)?$/.test(options.get('o').text() ?? '')) {
    checkRemotePath(options.get('device'), path, context.project.host)
    return { hostPath: { path, type: 'Directory' } }
  }
  options.unsupported(advice)
  return claim(name, context, isNamed ? { [dockerNameAnnotation]: identity.name } : undefined)
}

export function anonymousVolume(mountPath: string, context: Pick<ServiceContext, 'name' | 'plan'>): VolumeSource {
  return claim(`${context.name}-${shortHash(mountPath)}`, context)
}

function claim(
  name: string,
  { plan: { namespace, claims } }: Pick<ServiceContext, 'plan'>,
  annotations?: Record<string, string>,
): VolumeSource {
  if (!claims.some(({ metadata }) => metadata!.name === name)) {
    claims.push({
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name, namespace, labels: { [projectLabel]: namespace }, annotations },
      // Like a Docker volume, a local-path volume has no size limit. Another default class would enforce the size.
      spec: {
        storageClassName: 'local-path',
        accessModes: ['ReadWriteOnce'],
        resources: { requests: { storage: '1Gi' } },
      },
    })
  }
  return { persistentVolumeClaim: { claimName: name } }
}
