/** Pods in a row; then others have the thread. */
const podsAtOnce = 8

/** Reads the kernel's files of many pods without holding up the loop. */
export async function mapYielding<Pod, Counted>(
  pods: readonly Pod[],
  count: (pod: Pod) => Counted,
): Promise<Counted[]> {
  const counted: Counted[] = []
  for (const pod of pods) {
    if (counted.push(count(pod)) % podsAtOnce === 0) await new Promise((resolve) => setImmediate(resolve))
  }
  return counted
}
