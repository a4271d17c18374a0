export { chartOfK3sBinding } from './k3s-binding.ts'
