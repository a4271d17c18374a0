import { defineWarning } from '../../../../framework/warning.ts'

export const shareNotServed = defineWarning(
  {
    code: 'share-not-served',
    severity: 'critical',
    scope: 'node',
    causedBy: ['runtime', 'disk-full', 'disk-failed', 'guard'],
    summary: 'The file server of a shared volume does not run, so the pods that use the volume wait.',
    remedy: 'Correct the stated cause.',
  },
  (pvc: string, reason: string) => ({ object: pvc, text: `the file server of the PVC ${pvc} does not run: ${reason}` }),
)

export type UnsharedCause = { code: 'folder' | 'not-requested' | 'in-use' } | { code: 'obstacle'; reason: string }

export const volumeNotShared = defineWarning(
  {
    code: 'volume-not-shared',
    part: 'risk',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    plural: 'PVCs are not shared between servers',
    summary: 'A ReadWriteMany PVC is not shared between servers, so all its pods run on one server.',
    remedy: 'Follow the stated remedy, or accept it by annotating the PVC with `skein.local/shared=false`.',
  },
  (namespace: string, name: string, cause: UnsharedCause) => ({
    object: `${namespace}/${name}`,
    text: `the PVC ${namespace}/${name} asks for several servers, but all its pods run on one${'reason' in cause ? `, because ${cause.reason}` : ''}`,
    remedy:
      cause.code === 'folder'
        ? `run skein volumes convert ${namespace}/${name} --class mirrored`
        : cause.code === 'not-requested'
          ? `run kubectl annotate pvc ${name} -n ${namespace} skein.local/shared=true, and then stop all its pods once`
          : cause.code === 'obstacle'
            ? 'correct that cause, and then stop all its pods once'
            : 'upgrade all nodes to this release, and then stop all its pods once',
  }),
)
