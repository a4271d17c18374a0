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

export interface UnsharedCause {
  code: 'folder' | 'not-requested' | 'requested'
  obstacle?: string
}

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
  (namespace: string, name: string, { code, obstacle }: UnsharedCause) => {
    const steps = [
      obstacle && 'correct that cause',
      code === 'folder' && `run skein volumes convert ${namespace}/${name} --class mirrored`,
      code !== 'requested' && `run kubectl annotate pvc ${name} -n ${namespace} skein.local/shared=true`,
    ].filter(Boolean)
    return {
      object: `${namespace}/${name}`,
      text: `the PVC ${namespace}/${name} asks for several servers, but all its pods run on one${obstacle ? `, because ${obstacle}` : ''}`,
      remedy: `${steps.length > 0 ? `${steps.join(', ')}, and then ` : ''}stop all its pods once`,
    }
  },
)
