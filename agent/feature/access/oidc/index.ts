export type { Grant, SignInAttempt, SingleSignOn } from './single-sign-on.ts'
