import { claim, manifest, scriptPod } from '../../lab/script-pod.ts'
import type { Step } from '../contracts.ts'
import { image } from '../world/services.ts'

/** A pod writes to a generic ephemeral volume, and is deleted. The volume must skip the trash. */
export const step: Step = {
  async run({ admin, tasks, round, outside }) {
    const name = `scratch-${Date.now()}`
    const pod = scriptPod(name, 'echo data >/work/file', {
      mounts: [{ name: 'work', mountPath: '/work' }],
      restartPolicy: 'Never',
      volumes: [{ name: 'work', ephemeral: { volumeClaimTemplate: { spec: claim('work').spec! } } }],
    })
    pod.spec!.containers[0]!.image = image
    await admin.run(`kubectl create -f ${outside.write(`${name}.json`, manifest(pod))}`)
    await admin.run(`kubectl wait pod/${name} --for=jsonpath={.status.phase}=Succeeded --timeout=60s`)
    const { stdout: volume } = await admin.read(`kubectl get pvc/${name}-work -o jsonpath={.spec.volumeName}`)
    const isReclaimed = async () => {
      // A lost server reclaims nothing, and a restore may bring back an older PV.
      if (!volume || round.isRestored || round.lostDisks.size > 0) return true
      const { ok, stdout } = await admin.read(`kubectl get pv/${volume} --ignore-not-found -o name`)
      if (!ok || stdout !== '') return false
      const { trash = [] } = (await admin.json<{ trash?: { volume: string }[] }>('skein volumes list')) ?? {}
      if (trash.some((one) => one.volume === volume)) round.wrongOutcomes.push(`the volume of ${name} is in the trash`)
      return true
    }
    const remove = () => admin.succeeds(`kubectl delete pod ${name} --ignore-not-found --timeout=20s`)
    tasks.set(`delete the pod ${name}`, [remove, isReclaimed])
  },
}
