import type { Step } from '../contracts.ts'
import { begin } from '../repair/tasks.ts'

/** An application is deleted with its PVC by mistake, and the deletion is undone. No write may be lost. */
export const step: Step = {
  isDestructive: true,
  async run(world, { random, command }) {
    const { admin, ledgers } = world
    const { name } = random.pick(ledgers.filter(({ owner }) => owner === 'kubectl'))
    const objects = `-n shop statefulset/${name} pvc/${name}`
    await admin.run(`kubectl delete ${objects} --wait=false`)
    const undo = async () => {
      const { ok, stdout } = await admin.read(
        `kubectl get ${objects} --ignore-not-found -o jsonpath={..uid},{..deletionTimestamp}`,
      )
      if (!ok || /,\d/.test(stdout)) return false
      if (stdout.includes(' ')) return true
      for (const kind of ['pvc', 'statefulset']) {
        const revision = /^\S+ +(\d+) +admin: delete/m.exec(
          (await admin.read(`skein log -n shop ${kind}/${name}`)).stdout,
        )?.[1]
        const line = `skein undo ${revision} --command --yes`
        if (revision && ((await command(line)).ok || (await admin.succeeds(line)))) break
      }
      return false
    }
    world.tasks.set(`undo the deletion of ${name}`, [undo])
    await begin(world)
  },
}
