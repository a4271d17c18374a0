import { boundSiteOf, siteLabel, siteOf } from '../../../../api/object/site.ts'
import { type Site, sites } from '../../../../api/object/site-kind.ts'
import { namespaces, nodes, secrets } from '../../../../api/schema/generated/resources.ts'
import type { Node, Secret } from '../../../../api/schema/generated/types/core-v1.ts'
import type { ControlContext } from '../../../control/controller-runtime/context.ts'
import type { Writer } from '../../../control/controller-runtime/writer.ts'
import { isDeleting, keyFor, nameOf } from '../../../control/object/meta.ts'
import { labelPredicate } from '../../../control/object/selector.ts'
import { weightOf } from '../../../framework/object-work/budget.ts'
import { authorRefusal } from '../../applications/helm/index.ts'
import { digestOf } from '../../applications/manifests/index.ts'
import { installClusterObjects, unbindDropped } from './cluster-objects/install.ts'
import type { StackCrds } from './crds/install.ts'
import { providerSecretName } from './crds/provider-secret.ts'
import type { Health } from './release/health.ts'
import { stopInWaves } from './release/removal.ts'
import { siteVariable } from './render.ts'
import { planRollout, type SiteTarget } from './rollout.ts'
import { refusalOf, retryMs } from './rollout-control.ts'
import type { SiteDeploymentStatus } from './shared/kind.ts'
import { controlNamespace, type SiteStack, StackError, stackLabel, stackOf } from './shared/stack.ts'
import { fitName, maxStackBytes, type StackRenderer, sizeAdvice } from './stack-render.ts'
import { type SiteVersion, StackSite } from './stack-site.ts'
import { needsHelm } from './stack-validation.ts'

/** Kept for as long as a stack's spec is unchanged. */
export interface StackSources {
  renderer: StackRenderer
  crds: StackCrds
}

interface StackTarget extends SiteTarget {
  place: StackSite
  health: Health
  /** Absent if there is an obstacle. */
  version?: SiteVersion
  /** The time until its update counts as failed. */
  remainingMs: number
}

/** A version counts as working once its pods have stayed up for this long. */
const maxProvingSeconds = 30

/** Throws errors again that a retry may overcome. */
export const obstacleOf = (error: unknown): string => (error instanceof StackError ? error.message : refusalOf(error))

/** Infinity if no node is Ready. */
function onlineSinceMs(members: readonly Node[]): number {
  const ready = members
    .flatMap(({ status }) => status?.conditions ?? [])
    .filter(({ type, status }) => type === 'Ready' && status === 'True')
  return Math.min(...ready.map(({ lastTransitionTime = '' }) => Date.parse(lastTransitionTime) || 0))
}

/** One step of a SiteStack's rollout. */
export class StackRollout {
  #sizeBytes = 0

  /** @param installed the sites that have a namespace, oldest first */
  constructor(
    private readonly context: ControlContext,
    private readonly writer: Writer,
    private readonly stack: SiteStack,
    private readonly sources: StackSources,
    private readonly installed: readonly StackSite[],
  ) {}

  /** Throws StackError if no site can be changed. */
  async advance(): Promise<{ status: SiteDeploymentStatus; recheckMs?: number }> {
    const { spec } = this.stack
    const [targets, nowMs] = [this.#targets(), this.context.clock.nowMs()]
    await this.#prepare()
    const crds = spec.paused || targets.length === 0 ? {} : await this.sources.crds.install(this.stack, this.writer)
    for (const target of targets) {
      const refusal = await target.place.maintain().catch(obstacleOf)
      // It is no obstacle, so that another version can still be installed.
      if (refusal) target.health = { phase: 'Failed', message: refusal, recheckAtMs: nowMs + retryMs }
      if (!target.isOnline || !target.updated) continue
      if (target.isUnproven && target.health.phase === 'Ready')
        await unbindDropped(this.context, this.writer, nameOf(this.stack), target.place.namespace)
      await target.place.followUpdate(target.health)
      if (target.isUnproven && target.health.phase !== 'Ready') await this.#serveClusterObjects(target)
    }
    for (const target of crds.isWaiting ? [] : planRollout(spec, targets).writes) {
      target.obstacle = await this.#install(target).catch(obstacleOf)
      if (target.obstacle) break
    }
    const { status } = planRollout(spec, targets)
    if (crds.note) status.message += `; ${crds.note}`
    const deselected = this.installed.filter((one) => !targets.some(({ place }) => place === one))
    const removal = await stopInWaves(deselected, spec, nowMs)
    status.sites.push(...removal.sites)
    const timesMs = [
      removal.nextAtMs,
      ...targets.flatMap(({ health, place }) => [health.recheckAtMs, place.drift.expiresMs]),
    ]
    const waitMs = Math.min(
      ...timesMs.map((atMs = Infinity) => Math.max(0, atMs - nowMs)),
      ...targets.map(({ obstacle, remainingMs }) => Math.min(obstacle || crds.note ? retryMs : Infinity, remainingMs)),
    )
    return { status, recheckMs: Number.isFinite(waitMs) ? waitMs : undefined }
  }

  async #prepare(): Promise<void> {
    if (this.context.omitsHelmController) throw new StackError(needsHelm)
    const stack = nameOf(this.stack)
    const name = controlNamespace(stack)
    const spaces = this.context.informers.of(namespaces)
    // Renaming a site unbinds its namespaces. The new name must not get an empty database meanwhile.
    const unbound = spaces.list().find((one) => stackOf(one) === stack && nameOf(one) !== name && !boundSiteOf(one))
    if (unbound)
      throw new StackError(
        `the namespace ${nameOf(unbound)} is not protected: label it ${siteLabel}=SITE, or remove its label ${stackLabel}`,
      )
    const stored = spaces.get(name)
    if (!stored) await this.writer.create(namespaces, { metadata: { name, labels: { [stackLabel]: stack } } })
    else if (stackOf(stored) !== stack)
      throw new StackError(
        `the namespace ${name} exists: to use it for this SiteStack, label it ${stackLabel}=${stack}`,
      )
  }

  async #serveClusterObjects(target: StackTarget): Promise<void> {
    const { context, writer, stack } = this
    try {
      const digest = await installClusterObjects(context, writer, nameOf(stack), target.place.namespace)
      if (digest) await target.place.continueAfter(digest)
    } catch (error) {
      target.health = { phase: 'Failed', message: obstacleOf(error), recheckAtMs: context.clock.nowMs() + retryMs }
    }
  }

  async #install(target: StackTarget): Promise<undefined> {
    if (target.place.isClearing || target.place.isDeletingJob) return
    const refusal = await authorRefusal(this.context, this.stack)
    if (refusal) throw new StackError(refusal)
    await target.place.install(target.version!)
    Object.assign(target, { updated: true, health: { phase: 'Updating' } })
    this.writer.event(this.stack, 'Normal', 'UpdatingSite', `Rolling out to site ${target.site}`)
  }

  #targets(): StackTarget[] {
    const { informers } = this.context
    const members = Map.groupBy(informers.of(nodes).list(), siteOf)
    const isSelected = labelPredicate(this.stack.spec.siteSelector ?? {})
    return informers
      .of(sites)
      .list()
      .filter(
        (site) => members.has(nameOf(site)) && isSelected({ ...site.metadata?.labels, [siteLabel]: nameOf(site) }),
      )
      .map((site) => this.#target(site, onlineSinceMs(members.get(nameOf(site))!)))
  }

  #target(object: Site, onlineMs: number): StackTarget {
    const { context, writer, stack } = this
    const site = nameOf(object)
    const reported = stack.status?.sites?.find((one) => one.site === site)
    const place =
      this.installed.find((one) => one.site === site) ??
      new StackSite(context, writer, nameOf(stack), site, this.#newNamespace(site, reported?.namespace))
    const { version, obstacle } = this.#versionFor(object)
    if (this.#sizeBytes > maxStackBytes)
      throw new StackError(`all sites together need more than ${maxStackBytes} bytes, including Secrets: ${sizeAdvice}`)
    const seconds = stack.spec.progressDeadlineSeconds!
    // The time starts again when a site returns from a cut.
    const remainingMs = Math.max(place.startedMs ?? Infinity, onlineMs) + seconds * 1000 - context.clock.nowMs()
    const health = place.health(Math.min(maxProvingSeconds, Math.floor(seconds / 2)) * 1000)
    const isLate = health.phase === 'Updating' && remainingMs <= 0
    return {
      site,
      place,
      version,
      obstacle,
      namespace: place.namespace,
      isOnline: Number.isFinite(onlineMs),
      updated: version !== undefined && place.has(version),
      isUnproven: place.startedMs !== undefined,
      health: isLate ? { ...health, phase: 'Failed', message: `${health.message} after ${seconds} s` } : health,
      remainingMs: remainingMs > 0 ? remainingMs : Infinity,
      reported,
    }
  }

  /** A deleted namespace returns under its name, as after a site's rename, because its PVCs find their earlier data by that name. */
  #newNamespace(site: string, former: string | undefined): string {
    const present = former && this.context.informers.of(namespaces).get(former)
    return former && (!present || isDeleting(present)) ? former : fitName(`${nameOf(this.stack)}-${site}`, 63)
  }

  #versionFor(site: Site): Pick<StackTarget, 'version' | 'obstacle'> {
    const { secrets: wanted = [], progressDeadlineSeconds, revision } = this.stack.spec
    try {
      const { spec, digest, sizeBytes } = this.sources.renderer.render(nameOf(site), site.spec?.values)
      this.#sizeBytes += sizeBytes
      const originals = wanted.map(({ name, from = name }) => [name, this.#secret(from, nameOf(site))] as const)
      // The UID salts the digest, which more users can read than the Secret.
      const contents = originals.map(([name, { metadata, data }]) => [name, metadata!.uid, data])
      this.#sizeBytes += weightOf(contents)
      const timeout = `${progressDeadlineSeconds}s`
      return {
        version: {
          spec: { ...spec, timeout },
          digest: digestOf([digest, contents, timeout, ...(revision ? [revision] : [])]),
          secrets: new Map(originals),
        },
      }
    } catch (error) {
      return { obstacle: obstacleOf(error) }
    }
  }

  #secret(pattern: string, site: string): Secret {
    const [namespace, name] = [controlNamespace(nameOf(this.stack)), pattern.replaceAll(`$(${siteVariable})`, site)]
    if (name === providerSecretName)
      throw new StackError(`the Secret ${name} holds a node's login, and is not copied: remove it from spec.secrets`)
    const secret = this.context.informers.of(secrets).get(keyFor(namespace, name))
    if (!secret) throw new StackError(`the Secret ${name} is missing: create it in the namespace ${namespace}`)
    return secret
  }
}
