/** Decides which images are built, as Compose does, and gets them to the node. */
import { CommandError } from '../../../../framework/command.ts'
import { findImage, fullName, type ListedImage } from '../../../../worker/image/listing.ts'
import { type Build, imageIdAnnotation, type Plan, type ServicePlan } from '../model/plan.ts'
import type { Progress } from '../model/rpc.ts'
import type { Builder } from './builder.ts'

export interface BuildTarget {
  /** The node's, if the command runs on another machine. */
  architecture?: string
  findBuilder(): Promise<Builder | undefined>
  images(): Promise<ListedImage[]>
  import(image: string, write: (descriptor: number) => Promise<void>): Promise<unknown>
}

const containerOf = ({ workload }: ServicePlan) => workload.spec!.template.spec!.containers[0]!

/** Changes the plan's pod templates. */
export class Builds {
  /** By the image's full name. Several services can build the same image. */
  readonly #pending: Map<string, Build>
  readonly #images: string[]

  constructor(
    private readonly services: ServicePlan[],
    builds: Build[],
    private readonly target: BuildTarget,
  ) {
    this.#pending = new Map(builds.map((build) => [fullName(build.image), build]))
    this.#images = [...this.#pending.keys()]
  }

  /** Builds what the node will not try to pull. `rebuilds` is `--build`. */
  async *prepare(rebuilds: boolean): AsyncGenerator<Progress> {
    if (this.#pending.size === 0) return
    const present = await this.target.images()
    for (const [image, build] of this.#pending) {
      const isPresent = findImage(present, image) !== undefined
      const isPulled = this.#usersOf(image).some((service) => containerOf(service).imagePullPolicy !== 'Never')
      if (rebuilds || build.isAlways || !(isPresent || isPulled)) yield* this.#build(build, isPresent && !rebuilds)
    }
    await this.#annotate()
  }

  /** Returns false if the image has no build, or was built already. */
  async *afterFailedPull(image: string): AsyncGenerator<Progress, boolean> {
    const build = this.#pending.get(fullName(image))
    if (!build) return false
    yield* this.#build(build, false)
    await this.#annotate()
    return true
  }

  async *#build(build: Build, isOptional: boolean): AsyncGenerator<Progress> {
    const { service: subject, image } = build
    this.#pending.delete(fullName(image))
    const builder = await this.target.findBuilder()
    const problem = 'this machine has no working Docker, Podman or Buildah'
    if (!builder && isOptional)
      return yield { subject, message: `warning: the node's image ${image} is not rebuilt, because ${problem}` }
    if (!builder)
      throw new CommandError(
        `${subject}: the image ${image} must be built, but ${problem}; install one (apt install buildah), run skein up --node NODE on a machine that has one, or build it elsewhere as ${fullName(image)} and run skein images add`,
      )
    yield { subject, message: `building the image ${image}` }
    const id = await builder.build(build, this.target.architecture)
    if (id === undefined || !findImage(await this.target.images(), image)?.id.endsWith(id)) {
      await this.target.import(image, (descriptor) => builder.save(image, descriptor))
      yield { subject, message: `imported the image ${image}` }
    }
    // A pull would replace the image that was just built.
    for (const service of this.#usersOf(image))
      for (const container of [containerOf(service), ...(service.copyPod?.spec?.containers ?? [])])
        if (container.imagePullPolicy === 'Always') container.imagePullPolicy = 'IfNotPresent'
  }

  async #annotate(): Promise<void> {
    const present = await this.target.images()
    for (const image of this.#images) {
      const { id, source } = findImage(present, image) ?? {}
      // A pulled image arrives only after this, so its ID would recreate the service at the next run.
      if (source !== 'imported') continue
      for (const service of this.#usersOf(image)) {
        service.isBuildSkipped = this.#pending.has(image)
        const metadata = service.workload.spec!.template.metadata!
        metadata.annotations = { ...metadata.annotations, [imageIdAnnotation]: id! }
      }
    }
  }

  #usersOf(image: string): ServicePlan[] {
    return this.services.filter((service) => fullName(containerOf(service).image!) === fullName(image))
  }
}

/** The images that the node may have to pull. */
export function pulledImages({ services }: Plan): string[] {
  return services.map(containerOf).flatMap(({ image, imagePullPolicy }) => (imagePullPolicy === 'Never' ? [] : image!))
}
