import { nextImagesType } from '../../../api/schema/next-images.ts'
import { type Step, skipped } from '../contracts.ts'
import { image } from '../world/services.ts'

/** The stack's `Recreate` Deployment gets an image that does not exist. Its pod must keep serving. */
export const step: Step = {
  // An update does not wait if another step has already stopped the pod.
  stopsApplications: true,
  needs: 'binding',
  async run({ admin, tasks, bound, round, machines }, { hold }) {
    const deployment = `-n stack-${bound!.site.name} deployment/ledger`
    const missing = `${image}-missing`
    const read = (fields: string) => admin.read(`kubectl get ${deployment} -o jsonpath=${fields}`)
    const before = /^(\d+),1$/.exec((await read('{.metadata.generation},{.status.readyReplicas}')).stdout)
    if (!before) return skipped
    const hasChanged = await admin.succeeds(`kubectl set image ${deployment} main=${missing}`)
    await hold()
    const { stdout } = await read('{.metadata.generation},{.status.observedGeneration},{.status.conditions[*].type}')
    const generation = Number(before[1]) + 1
    const isDisturbed = round.isRestored || machines.some(({ faults }) => faults.since(round.startMs).length > 0)
    const isOwnUpdate = hasChanged && stdout.startsWith(`${generation},${generation},`)
    if (isOwnUpdate && !isDisturbed && !stdout.includes(nextImagesType))
      round.wrongOutcomes.push("the stack's ledger was stopped for an image that cannot be pulled")
    tasks.set("correct the stack's image", [() => admin.succeeds(`kubectl set image ${deployment} main=${image}`)])
  },
}
