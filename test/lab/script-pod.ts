/** Pods that run a script on volumes, and claims for these: for kubectl's standard input. */
import type { PersistentVolumeClaim, Pod, PodSpec, VolumeMount } from '../../api/schema/generated/types/core-v1.ts'

export interface ScriptPodOptions extends Partial<PodSpec> {
  mounts: VolumeMount[]
  /** The pod is ready once this file has something in it. */
  written?: string
}

export function scriptPod(name: string, script: string, { mounts, written, ...spec }: ScriptPodOptions): Pod {
  const readinessProbe = written && { exec: { command: ['test', '-s', written] }, timeoutSeconds: 60 }
  const container = {
    name: 'main',
    image: 'skein.local/busybox:1',
    command: ['sh', '-c', script],
    volumeMounts: mounts,
  }
  const containers = [{ ...container, ...(readinessProbe ? { readinessProbe } : {}) }]
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec: { ...spec, containers } }
}

/** Of a GiB; `more` of its spec. */
export function claim(name: string, more: PersistentVolumeClaim['spec'] = {}): PersistentVolumeClaim {
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...more }
  return { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name }, spec }
}

/** A PVC that gets a folder, however many servers the cluster has. */
export const folderClaim = (name: string): PersistentVolumeClaim => claim(name, { storageClassName: 'local-path' })

/** The volume of a claim, as a pod names it. */
export const claimed = (name: string) => ({ name, persistentVolumeClaim: { claimName: name } })

export const manifest = (...items: object[]): string => JSON.stringify({ apiVersion: 'v1', kind: 'List', items })
