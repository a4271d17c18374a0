import { boundSiteOf } from '../../../../api/object/site.ts'
import { namespaces } from '../../../../api/schema/generated/resources.ts'
import type { Node, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import type { Writer } from '../../controller-runtime/writer.ts'
import { fenceMarkOf } from '../../object/fencing.ts'
import { nameOf, namespaceOf } from '../../object/meta.ts'
import { markPodsNotReady } from './node-writes.ts'

/** Takes the pods of bound namespaces on a fenced node out of their Services. */
export class FencedEndpoints {
  /** By node, the fence for which that is done. It is done once, because a worker that still runs would contradict for ever. */
  readonly #done = new Map<string, string>()

  constructor(private readonly context: ControlContext) {}

  async remove(node: Node, pods: () => readonly Pod[], writer: Writer): Promise<void> {
    const { informers, clock } = this.context
    const fence = fenceMarkOf(node)
    if (!fence) return this.forget(nameOf(node))
    if (this.#done.get(nameOf(node)) === fence.id) return
    const bound = pods().filter((pod) => boundSiteOf(informers.of(namespaces).get(namespaceOf(pod))))
    await markPodsNotReady(bound, writer, clock.nowMs())
    this.#done.set(nameOf(node), fence.id)
  }

  forget(node: string): void {
    this.#done.delete(node)
  }
}
