import { useState } from 'preact/hooks'
import { texts } from '../text/texts.ts'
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

interface TextFieldProps extends Field<string> {
  type?: 'text' | 'password' | 'multiline'
  placeholder?: string
  isOptional?: boolean
}

export function TextField({ label, value, set, type, placeholder, isOptional }: TextFieldProps) {
  const onInput = (event: { currentTarget: { value: string } }) => set(event.currentTarget.value)
  const props = {
    value,
    placeholder,
    onInput,
    required: !isOptional,
    spellcheck: false,
    autocapitalize: 'off' as const,
  }
  return (
    // biome-ignore lint/a11y/noLabelWithoutControl: the control is one of the three below
    <label class="field">
      {isOptional ? texts.common.optional(label) : label}
      {type === 'multiline' && <textarea rows={3} {...props} />}
      {type === 'password' && <input type="password" autocomplete="new-password" {...props} />}
      {(type ?? 'text') === 'text' && <input autocomplete="off" {...props} />}
    </label>
  )
}

export function SelectField({
  label,
  value,
  set,
  options,
}: Field<string> & { options: [value: string, text: string][] }) {
  return (
    <label class="field">
      {label}
      <select aria-label={label} value={value} onChange={(event) => set(event.currentTarget.value)}>
        {options.map(([option, text]) => (
          <option key={option} value={option}>
            {text}
          </option>
        ))}
      </select>
    </label>
  )
}

/** The values of a form, and a function that gives the props of one field. */
export function useFields<Values extends object>(initial: Values) {
  const [changes, setChanges] = useState<Partial<Values>>({})
  const values: Values = { ...initial, ...changes }
  const field = <Key extends keyof Values>(key: Key) => ({
    value: values[key],
    set: (value: Values[Key]) => setChanges((earlier) => ({ ...earlier, [key]: value })),
  })
  return [values, field] as const
}

/** A link that saves the text as a file. */
export function Download({ file, text, children }: Parent<{ file: string; text: string }>) {
  return (
    <a class="button" download={file} href={`data:application/octet-stream,${encodeURIComponent(text)}`}>
      {children}
    </a>
  )
}
