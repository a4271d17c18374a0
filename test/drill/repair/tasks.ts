import type { Action, World } from '../world/world.ts'

const running = new WeakSet<Action[]>()

/** Continues each procedure until one of its actions fails. Returns whether all are complete. */
export async function advance({ tasks }: World): Promise<boolean> {
  for (const [name, actions] of tasks) {
    if (running.has(actions)) continue
    running.add(actions)
    while (actions.length > 0 && (await actions[0]!())) actions.shift()
    running.delete(actions)
    if (tasks.get(name)?.length === 0) tasks.delete(name)
  }
  return tasks.size === 0
}

/** Works on the procedures for a while, so that they overlap with the round's other steps. */
export async function begin(world: World): Promise<void> {
  for (const endMs = Date.now() + 15_000; !(await advance(world)) && Date.now() < endMs; ) await world.sleep(3000)
}
