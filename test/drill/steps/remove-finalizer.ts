import { claimed, folderClaim, manifest, scriptPod } from '../../lab/script-pod.ts'
import { type Step, skipped } from '../contracts.ts'
import { image } from '../world/services.ts'

/** Somebody deletes a PVC that a pod uses, and removes its finalizer. The volume must stay out of the trash while the pod runs. */
export const step: Step = {
  async run({ admin, tasks, round, outside }, { hold }) {
    const name = `in-use-${Date.now()}`
    const pod = scriptPod(name, 'echo data >/data/file; exec sleep 86400', {
      mounts: [{ name, mountPath: '/data' }],
      volumes: [claimed(name)],
      terminationGracePeriodSeconds: 0,
    })
    pod.spec!.containers[0]!.image = image
    const file = outside.write(`${name}.json`, manifest(folderClaim(name), pod))
    await admin.run(`kubectl create -f ${file}`)
    try {
      if (!(await admin.succeeds(`kubectl wait pod/${name} --for=condition=Ready --timeout=60s`))) return skipped
      const { stdout: volume } = await admin.read(`kubectl get pvc/${name} -o jsonpath={.spec.volumeName}`)
      await admin.run(`kubectl delete pvc/${name} --wait=false`)
      await admin.run(`kubectl patch pvc/${name} --type=merge -p {"metadata":{"finalizers":null}}`)
      await hold()
      const volumes = await admin.json<{ trash?: { volume: string }[] }>('skein volumes list')
      // Another step may have evicted the pod, so it is read after the trash.
      const { stdout } = await admin.read(`kubectl get pod/${name} -o jsonpath={.status.phase}`)
      if (!volumes || stdout !== 'Running' || round.isRestored) return skipped
      if (volumes.trash?.some((one) => one.volume === volume))
        round.wrongOutcomes.push(`the volume of the running pod ${name} is in the trash`)
    } finally {
      tasks.set(`delete the pod ${name}`, [
        () => admin.succeeds(`kubectl delete -f ${file} --ignore-not-found --timeout=20s`),
      ])
    }
  },
}
