import { manifest, scriptPod } from '../../lab/script-pod.ts'
import type { Step } from '../contracts.ts'

/** A colleague gets a namespace, and tries a privileged pod. The safeguards must refuse it, also after the round's faults. */
export const step: Step = {
  async run({ admin, tasks, round, outside }, { random }) {
    const name = `tenant${random.below(1_000_000)}`
    const pod = scriptPod('root', 'true', { mounts: [] })
    pod.spec!.containers[0]!.securityContext = { privileged: true }
    const file = outside.write(`${name}.json`, manifest(pod))
    const isAdded =
      (await admin.succeeds(`kubectl create namespace ${name}`)) &&
      (await admin.succeeds(`skein user add ${name} --role edit -n ${name} --out ${outside.path(name)}`))
    const isJudged = async () => {
      // A restore may bring back the state from before this step.
      if (!isAdded || round.isRestored || round.lostDisks.size > 0) return true
      const { ok, text } = await admin.run(`kubectl -n ${name} --as ${name} create -f ${file} --dry-run=server`)
      if (ok) round.wrongOutcomes.push(`the user ${name} may create a privileged pod`)
      return ok || text.includes('violates PodSecurity')
    }
    const remove = () => admin.succeeds(`kubectl delete namespace ${name} --ignore-not-found --timeout=20s`)
    tasks.set(`check and delete the namespace ${name}`, [isJudged, remove])
  },
}
