import type { Action, World } from '../world/world.ts'

/** A failed action is repeated after twice its own duration, because some load the machine. */
const dueMs = new WeakMap<Action[], number>()

/** Continues each procedure until one of its actions fails. Returns whether all are complete. */
export async function advance({ tasks }: World): Promise<boolean> {
  for (const [name, actions] of tasks) {
    while (actions.length > 0 && Date.now() >= (dueMs.get(actions) ?? 0)) {
      const startMs = Date.now()
      dueMs.set(actions, Number.POSITIVE_INFINITY)
      const isDone = await actions[0]!()
      dueMs.set(actions, isDone ? 0 : Date.now() + Math.min(30_000, 2 * (Date.now() - startMs)))
      if (!isDone) break
      actions.shift()
    }
    if (tasks.get(name)?.length === 0) tasks.delete(name)
  }
  return tasks.size === 0
}

/** Works on the procedures for a while, so that they overlap with the round's other steps. */
export async function begin(world: World): Promise<void> {
  for (const endMs = Date.now() + 15_000; !(await advance(world)) && Date.now() < endMs;) await world.sleep(3000)
}
