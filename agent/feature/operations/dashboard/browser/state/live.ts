import { useEffect, useLayoutEffect, useState } from 'preact/hooks'

/** A value that views follow. */
export class Live<Value> {
  readonly #followers = new Set<() => void>()

  constructor(public value: Value) {}

  set(value: Value): void {
    if (value === this.value) return
    this.value = value
    for (const tell of [...this.#followers]) tell()
  }

  follow(tell: () => void): () => void {
    this.#followers.add(tell)
    return () => void this.#followers.delete(tell)
  }
}

export function useLive<Value>(live: Live<Value>): Value {
  const [, show] = useState({})
  useLayoutEffect(() => live.follow(() => show({})), [live])
  return live.value
}

/** A string in local storage, shared by all tabs. */
export function remembered(name: string): Live<string> {
  const live = new Live(localStorage.getItem(name) ?? '')
  live.follow(() => (live.value === '' ? localStorage.removeItem(name) : localStorage.setItem(name, live.value)))
  addEventListener('storage', () => live.set(localStorage.getItem(name) ?? ''))
  return live
}

/** Repeats the request whenever one of `inputs` changes. The previous response stays until the new one arrives. */
export function useResponse<Value>(ask: () => Promise<Value>, inputs: unknown[]): { value?: Value; error?: Error } {
  const [answer, setAnswer] = useState({})
  useEffect(() => {
    let isWanted = true
    ask().then(
      (value) => isWanted && setAnswer({ value }),
      (error) => isWanted && setAnswer({ error }),
    )
    return () => {
      isWanted = false
    }
  }, inputs)
  return answer
}

/** Runs a button's action, one at a time, and keeps its error. */
export function useAttempt() {
  const [state, setState] = useState<{ isBusy?: boolean; error?: Error }>({})
  const attempt = (act: () => Promise<unknown>) => {
    if (state.isBusy) return
    setState({ isBusy: true })
    act().then(
      () => setState({}),
      (error) => setState({ error }),
    )
  }
  return { ...state, attempt }
}

/** Merges all calls within the interval into one call at its end. */
export function batched(act: () => void, withinMs: number): () => void {
  let timer: number | undefined
  return () => {
    if (timer !== undefined) return
    timer = setTimeout(() => {
      timer = undefined
      act()
    }, withinMs)
  }
}

export const pause = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms))
