import { Icon } from './icon.tsx'
import type { Parent } from './layout.tsx'

export type Look = 'primary' | 'danger'

/** A busy one keeps the focus, which a disabled one would lose. */
export function Button({ look, isBusy, act, children }: Parent<{ look?: Look; isBusy?: boolean; act?(): void }>) {
  return (
    <button type={act ? 'button' : 'submit'} class={`button ${look ?? ''}`} aria-disabled={isBusy} onClick={act}>
      {children}
    </button>
  )
}

export function Form({ submit, children, ...rest }: Parent<{ class: string; submit(): void }>) {
  const onSubmit = (event: Event) => {
    event.preventDefault()
    submit()
  }
  return (
    <form {...rest} onSubmit={onSubmit}>
      {children}
    </form>
  )
}

interface Field<Value> {
  label: string
  value: Value
  set(value: Value): void
}

/** The `/` key focuses this field. */
export function Search({ label, value, set }: Field<string>) {
  return (
    <span class="search">
      <Icon name="search" />
      <input
        type="search"
        aria-label={label}
        placeholder={label}
        value={value}
        onInput={(event) => set(event.currentTarget.value)}
      />
    </span>
  )
}

export function Check({ label, value, set }: Field<boolean>) {
  return (
    <label class="check">
      <input type="checkbox" checked={value} onChange={(event) => set(event.currentTarget.checked)} />
      {label}
    </label>
  )
}

export function Count({ label, value, set, ...range }: Field<string> & { min: number; max?: number }) {
  return (
    <label class="row">
      {label}
      <input type="number" required {...range} value={value} onInput={(event) => set(event.currentTarget.value)} />
    </label>
  )
}

/** `all`: what the empty choice is called, where there is one. */
export function Choice({ label, value, set, options, all }: Field<string> & { options: string[]; all?: string }) {
  return (
    <select aria-label={label} value={value} onChange={(event) => set(event.currentTarget.value)}>
      {all && <option value="">{all}</option>}
      {options.map((option) => (
        <option key={option}>{option}</option>
      ))}
    </select>
  )
}
