import { type Step, skipped } from '../contracts.ts'
import { begin } from '../repair/tasks.ts'

/** A stack's namespace is deleted by mistake, and the stack installs it again. The undo that health names must return every write. */
export const step: Step = {
  isDestructive: true,
  needs: 'binding',
  async run(world, { command }) {
    const { admin, tasks, bound } = world
    const namespace = `stack-${bound!.site.name}`
    const readClaim = async () => {
      const fields = '{.metadata.uid},{.status.phase}'
      const { stdout } = await admin.read(`kubectl -n ${namespace} get pvc/ledger -o jsonpath=${fields}`)
      const [uid, phase] = stdout.split(',')
      return { uid, isBound: phase === 'Bound' }
    }
    const before = await readClaim()
    if (!before.isBound) return skipped
    const remove = `kubectl delete namespace ${namespace} --wait=false`
    const isDeleted = async () => {
      const { ok, stdout } = await admin.read(
        `kubectl -n ${namespace} get pvc/ledger --ignore-not-found -o jsonpath={.metadata.uid}`,
      )
      return ok && (stdout !== before.uid || (await admin.succeeds(remove)))
    }
    const undo = async () => {
      const { uid, isBound } = await readClaim()
      if (isBound) return uid !== before.uid
      const remedy = /skein undo \d+/.exec((await admin.read('skein health')).stdout)?.[0]
      if (remedy && !(await command(`${remedy} --yes`)).ok) await admin.run(`${remedy} --yes`)
      return false
    }
    tasks.set(`undo the deletion of ${namespace}`, [isDeleted, undo])
    await begin(world)
  },
}
