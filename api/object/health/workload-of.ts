interface OwnedObject {
  metadata?: {
    namespace?: string
    labels?: Record<string, string>
    ownerReferences?: { kind?: string; name?: string; controller?: boolean }[]
  }
}

/** A pod's workload, as `Kind NAMESPACE/NAME`. A tenant writes owner references, so only a valid name is passed on to alerts. */
export function workloadOf({ metadata }: OwnedObject): string | undefined {
  const { kind = '', name = '' } = metadata?.ownerReferences?.find(({ controller }) => controller) ?? {}
  if (!/^[a-z0-9.-]{1,253}$/.test(name)) return undefined
  if (kind === 'ReplicaSet' && metadata?.labels?.['pod-template-hash'])
    return `Deployment ${metadata.namespace}/${name.slice(0, name.lastIndexOf('-'))}`
  return kind === 'StatefulSet' || kind === 'DaemonSet' ? `${kind} ${metadata?.namespace}/${name}` : undefined
}
