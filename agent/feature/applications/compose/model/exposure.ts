/** What a project gets beyond its own containers: access to the server, and host names on all nodes. Pure. */
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { Deployment } from '../../../../../api/schema/generated/types/apps-v1.ts'
import type { Ingress } from '../../../../../api/schema/generated/types/networking-v1.ts'
import { closedByCompose } from '../../../network/ingress/index.ts'

/** Phrases for a confirmation. `isOwn` accepts the host paths that belong to the project. */
export function exposuresOf(objects: KubernetesObject[], isOwn: (path: string) => boolean = () => false): string[] {
  const phrases = objects.flatMap((object) => {
    if (object.kind === 'Ingress') return publishedHosts(object as Ingress)
    if (object.kind !== 'Deployment' && object.kind !== 'Job') return []
    return hostAccess(object as Deployment, isOwn).map((access) => `give ${object.metadata!.name} ${access}`)
  })
  return [...new Set(phrases)]
}

function hostAccess({ spec }: Deployment, isOwn: (path: string) => boolean): string[] {
  const { containers, volumes = [], hostNetwork, hostPID, hostIPC } = spec!.template.spec!
  const { securityContext = {}, volumeMounts = [] } = containers[0]!
  const { privileged, capabilities, seccompProfile, appArmorProfile } = securityContext
  const mounts = volumeMounts.map(({ name, readOnly }) => {
    const path = volumes.find((volume) => volume.name === name)?.hostPath?.path
    return path && !isOwn(path) && `${readOnly ? 'read' : 'write'} access to the server's ${path}`
  })
  return [
    privileged && 'full control of the server, as a privileged container',
    hostNetwork && "the server's network",
    hostPID && "access to the server's processes",
    hostIPC && "access to the server's shared memory",
    seccompProfile?.type === 'Unconfined' && 'all system calls',
    appArmorProfile?.type === 'Unconfined' && 'an exemption from AppArmor',
    ...(capabilities?.add ?? []).map((name) => `the capability ${name}`),
    ...mounts,
  ].filter((access): access is string => Boolean(access))
}

function publishedHosts({ metadata, spec }: Ingress): string[] {
  const router = (key: string) => metadata?.annotations?.[`traefik.ingress.kubernetes.io/router.${key}`]
  if (router('middlewares') === closedByCompose) return []
  const scheme = router('entrypoints') === 'web' ? 'http' : 'https'
  const protection = router('middlewares') ? 'with only the middlewares of the Compose file' : 'without any middleware'
  return (spec?.rules ?? []).flatMap(({ host, http }) =>
    (http?.paths ?? []).map(({ path }) => `publish ${scheme}://${host}${path} on every node, ${protection}`),
  )
}
