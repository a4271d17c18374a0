import { claim, claimed, manifest, scriptPod } from '../../lab/script-pod.ts'
import type { Step } from '../contracts.ts'
import { image } from '../world/services.ts'

/** A pod on each real host writes to a new shared volume, and waits for the others' files. No mount may keep them from being deleted. */
export const step: Step = {
  needs: 'real-hosts',
  async run({ admin, tasks, outside, realHosts }) {
    const name = `shared-${Date.now()}`
    const script = `touch /work/$HOSTNAME; until [ $(ls /work | wc -l) = ${realHosts.length} ]; do sleep 1; done`
    const pods = realHosts.map((host) => {
      const pod = scriptPod(`${name}-${host.name}`, script, {
        mounts: [{ name, mountPath: '/work' }],
        volumes: [claimed(name)],
        nodeSelector: { 'kubernetes.io/hostname': host.name },
        restartPolicy: 'OnFailure',
        terminationGracePeriodSeconds: 1,
      })
      pod.spec!.containers[0]!.image = image
      return { ...pod, metadata: { ...pod.metadata, labels: { drill: name } } }
    })
    const resources = { requests: { storage: '32Mi' } }
    const shared = claim(name, { accessModes: ['ReadWriteMany'], storageClassName: 'mirrored', resources })
    await admin.run(`kubectl create -f ${outside.write(`${name}.json`, manifest(shared, ...pods))}`)
    await admin.run(`kubectl wait pods -l drill=${name} --for=jsonpath={.status.phase}=Succeeded --timeout=120s`)
    tasks.set(`delete the PVC ${name}`, [
      () => admin.succeeds(`kubectl delete pods -l drill=${name} --timeout=20s`),
      () => admin.succeeds(`kubectl delete pvc ${name} --ignore-not-found --timeout=20s`),
    ])
  },
}
