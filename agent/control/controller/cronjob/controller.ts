import { isReason } from '../../../../api/object/api-error.ts'
import { cronjobs as cronsRef, jobs as jobsRef } from '../../../../api/schema/generated/resources.ts'
import type { CronJob, Job } from '../../../../api/schema/generated/types/batch-v1.ts'
import { BoundWorkloads } from '../../controller-runtime/bound-workloads.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { type ControllerDefinition, watch } from '../../controller-runtime/controller.ts'
import { isNamespaceTerminating } from '../../controller-runtime/writer.ts'
import { isEquivalent } from '../../object/equal.ts'
import { controllerOf, isControlledBy, keyFor, keyOf, nameOf, namespaceOf } from '../../object/meta.ts'
import { planCronJob, referenceTo } from './cronjob.ts'
import { endOf } from './history.ts'

/** In a site with a log, ticks are missed while this many Jobs wait. Nobody may be able to delete them for weeks. */
const maxWaitingJobs = 10
const quorumCheckMs = 5000

/** Source: k8s.io/kubernetes/pkg/controller/cronjob/cronjob_controllerv2.go. */
export function cronJobController(context: ControlContext): ControllerDefinition {
  const { informers, clock, branch, siteLogs } = context
  const bound = new BoundWorkloads(context)
  const crons = informers.of(cronsRef)
  const jobs = informers.of(jobsRef)
  return {
    name: 'cronjob-controller',
    watches: [
      watch(cronsRef, (cron: CronJob) => [keyOf(cron)]),
      watch(jobsRef, (job: Job) => {
        const controller = controllerOf(job)
        return controller?.kind === 'CronJob' ? [keyFor(namespaceOf(job), controller.name)] : []
      }),
      ...bound.watches(cronsRef),
    ],
    async reconcile(key, writer) {
      const cron = crons.get(key)
      if (!cron || bound.isAway(cron)) return undefined
      if (branch && !siteLogs?.own?.status.leader) return quorumCheckMs
      const own = jobs.list(namespaceOf(cron)).filter((job) => isControlledBy(job, cron))
      const plan = planCronJob(cron, own, clock.nowMs())
      const waiting = own.filter((job) => !endOf(job) && !job.status?.ready && !plan.remove.includes(job))
      if (plan.create && waiting.length >= maxWaitingJobs && bound.isLogged(cron)) {
        writer.event(
          cron,
          'Warning',
          'MissSchedule',
          `Not starting job because ${waiting.length} earlier jobs have no ready pod`,
        )
        plan.create = undefined
      }
      for (const job of plan.remove) {
        // On a branch, a Job stays until the site log has forgotten it. Otherwise it would be adopted again.
        await writer.delete(jobsRef, job, { propagationPolicy: branch ? 'Foreground' : 'Background' })
        writer.event(cron, 'Normal', 'SuccessfulDelete', `Deleted job ${nameOf(job)}`)
      }
      if (plan.create) {
        try {
          const made = await writer.create(jobsRef, plan.create)
          plan.status.active = [...(plan.status.active ?? []), referenceTo(made)]
          writer.event(cron, 'Normal', 'SuccessfulCreate', `Created job ${nameOf(made)}`)
        } catch (error) {
          if (isNamespaceTerminating(error)) return undefined
          // The name has the time in it: an earlier sync made it.
          if (!isReason(error, 'AlreadyExists')) {
            writer.event(cron, 'Warning', 'FailedCreate', `Error creating job: ${error}`)
            throw error
          }
        }
      }
      for (const { type, reason, message } of plan.events) writer.event(cron, type, reason, message)
      if (!isEquivalent(plan.status, cron.status ?? {}))
        await writer.updateStatus(cronsRef, { ...cron, status: plan.status })
      return plan.checkAfterMs
    },
  }
}
