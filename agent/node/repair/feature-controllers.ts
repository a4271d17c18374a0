import type { Logger } from '../../../mesh/logger/logger.ts'
import type { ControllerFactory, Runnable } from '../../control/controller-runtime/context.ts'
import type { Feature } from '../../framework/feature.ts'
import { OptionalFeatures } from '../../framework/lifecycle/optional-features.ts'
import type { InactiveFeature } from '../../framework/status.ts'

/** Runs the features' controllers on the leader. Those that cannot start are retried, while the scheduler and all others work. */
export class FeatureControllers {
  #current: OptionalFeatures | undefined

  constructor(
    readonly features: readonly Pick<Feature, 'name' | 'controllers'>[],
    readonly log: Logger,
  ) {}

  get inactive(): InactiveFeature[] {
    return this.#current?.inactive ?? []
  }

  /** Called for each term. */
  readonly create: ControllerFactory = (context) => {
    const optional = new OptionalFeatures(this.log, () => {})
    const created = new Map<string, Runnable[]>()
    const stop = (loops: Runnable[]) => Promise.allSettled(loops.splice(0).map(async (loop) => loop.stop()))
    const start = async (name: string, load: NonNullable<Feature['controllers']>) => {
      const { controllers } = await load()
      if (this.#current !== optional) return
      const loops: Runnable[] = []
      created.set(name, loops)
      try {
        for (const create of controllers) loops.push(create(context))
        await Promise.all(loops.map(async (loop) => loop.start()))
      } catch (error) {
        await stop(loops)
        throw error
      }
    }
    this.#current = optional
    return {
      name: 'features',
      start: async () => {
        await Promise.all(
          this.features.map(
            ({ name, controllers }) =>
              controllers &&
              optional.add({ name: `${name}-controllers`, needs: [], start: () => start(name, controllers) }),
          ),
        )
      },
      stop: async () => {
        this.#current = undefined
        void optional.stop()
        await Promise.all([...created.values()].map(stop))
      },
    }
  }
}
