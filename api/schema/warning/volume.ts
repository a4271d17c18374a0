/** Volumes that no cluster has any more, and files that would be written twice. Upstream: pkg/api/pod/warnings.go. */
import type * as core from '../generated/types/core-v1.ts'
import { warnOfFractions } from './fraction.ts'
import type { Warn } from './warn.ts'

/** By the field of their source, in pods and in persistent volumes. */
export const removedSources = {
  photonPersistentDisk: 'deprecated in v1.11, non-functional in v1.16+',
  scaleIO: 'deprecated in v1.16, non-functional in v1.22+',
  flocker: 'deprecated in v1.22, non-functional in v1.25+',
  storageos: 'deprecated in v1.22, non-functional in v1.25+',
  quobyte: 'deprecated in v1.22, non-functional in v1.25+',
  glusterfs: 'deprecated in v1.25, non-functional in v1.26+',
  cephfs: 'deprecated in v1.28, non-functional in v1.31+',
  rbd: 'deprecated in v1.28, non-functional in v1.31+',
}

export function warnOfVolumes(volumes: core.Volume[], path: string, warn: Warn): void {
  const removed = { ...removedSources, gitRepo: 'deprecated in v1.11, and disabled by default in v1.33+' }
  for (const [i, volume] of volumes.entries()) {
    const at = `${path}[${i}]`
    for (const [name, why] of Object.entries(removed)) {
      if (volume[name as keyof core.Volume] !== undefined) warn(`${at}.${name}: ${why}`)
    }
    const claim = volume.ephemeral?.volumeClaimTemplate?.spec
    if (claim) warnOfPvcSize(claim, `${at}.ephemeral.volumeClaimTemplate.spec`, warn)
    warnOfPaths(volume, warn)
  }
}

export function warnOfPvcSize({ resources }: core.PersistentVolumeClaimSpec, path: string, warn: Warn): void {
  warnOfFractions(resources?.requests, `${path}.resources.requests`, warn)
  warnOfFractions(resources?.limits, `${path}.resources.limits`, warn)
}

interface File {
  path: string
  source: string
}

const filesOf = (items: { path: string }[] | undefined, source: string): File[] =>
  (items ?? []).map(({ path }) => ({ path, source }))

function warnOfPaths({ name, configMap, secret, downwardAPI, projected }: core.Volume, warn: Warn): void {
  const check = (what: string, files: File[]) => {
    for (const overlap of overlaps(files))
      warn(`volume ${JSON.stringify(name)} (${what}): overlapping paths: ${overlap}`)
  }
  if (configMap) check(`ConfigMap ${JSON.stringify(configMap.name ?? '')}`, filesOf(configMap.items, ''))
  if (secret) check(`Secret ${JSON.stringify(secret.secretName ?? '')}`, filesOf(secret.items, ''))
  if (downwardAPI) check('DownwardAPI', filesOf(downwardAPI.items, ''))
  if (projected) check('Projected', (projected.sources ?? []).flatMap(projectedFiles))
}

function projectedFiles({ configMap, secret, downwardAPI, serviceAccountToken: token }: core.VolumeProjection): File[] {
  return [
    ...filesOf(configMap?.items, `ConfigMap ${JSON.stringify(configMap?.name ?? '')}`),
    ...filesOf(secret?.items, `Secret ${JSON.stringify(secret?.name ?? '')}`),
    ...filesOf(downwardAPI?.items, 'DownwardAPI'),
    ...(token ? [{ path: token.path, source: 'ServiceAccountToken' }] : []),
  ]
}

/** In linear time, which a pattern would not take. */
function withoutEndingSlashes(path: string): string {
  let end = path.length
  while (path[end - 1] === '/') end--
  return path.slice(0, end)
}

/** A file that is there twice, or that would have to be a folder for another. */
function overlaps(files: File[]): string[] {
  const found: string[] = []
  const shown = ({ path, source }: File) => JSON.stringify(path) + (source === '' ? '' : ` (${source})`)
  const byPath = new Map<string, File>()
  const inFolder = new Map<string, File>()
  for (const { path, source } of files) {
    const file = { path: withoutEndingSlashes(path), source }
    if (file.path === '') continue
    const parents = foldersOf(file.path)
    const others = [byPath.get(file.path), inFolder.get(file.path), ...parents.map((folder) => byPath.get(folder))]
    for (const other of others) if (other) found.push(`${shown(file)} with ${shown(other)}`)
    byPath.set(file.path, file)
    for (const folder of parents) if (!inFolder.has(folder)) inFolder.set(folder, file)
  }
  return found
}

/** More levels than any file system has names for are not looked at. */
const maxLevels = 64

function foldersOf(path: string): string[] {
  const folders: string[] = []
  let end = path.lastIndexOf('/')
  while (end > 0 && folders.length < maxLevels) {
    folders.push(path.slice(0, end))
    end = path.lastIndexOf('/', end - 1)
  }
  return folders
}
