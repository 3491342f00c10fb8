/// <reference types="node" />

/** The node that controls a cluster of several brokers. */
export const CONTROLLER: number
/** ODRADEKTEST_BOOTSTRAP names another broker: tests with faults are to be skipped. */
export const elsewhere: boolean
/** The broker could not do what it was asked. */
export class OdradekError extends Error {}
/** ODRADEKTEST_BOOTSTRAP names another broker, which cannot be broken. */
export class NeedsFaults extends OdradekError {}

type Settings = { [key: string]: string | number | boolean }
type Bytes = string | Uint8Array | null

export interface Options {
  nodes?: number
  /** Names, and their numbers of partitions. */
  topics?: { [name: string]: number }
  /** The brokers' configuration, by Kafka's keys. */
  settings?: Settings
  likeProduction?: boolean
  /** Also start the schema registry. */
  registry?: boolean
  /** The context of node:test: the broker ends with the test, and tells a failed one its last requests. */
  test?: { after(fn: () => unknown): void }
}

/** Starts a broker. Without options.test, call close when the test is over. */
export function start(options?: Options): Promise<Broker>

export interface Message {
  partition: number
  offset: number
  timestamp: number
  key: Buffer | null
  value: Buffer | null
  headers: [string, Buffer | null][]
}

export interface NewMessage {
  value: Bytes
  key?: Bytes
  partition?: number
  timestamp?: number
  headers?: { [key: string]: Bytes } | [string, Bytes][]
}

export interface Selectors {
  topic?: string
  partition?: number
  group?: string
  clientId?: string
  node?: number
  /** How many requests it strikes; all, if not given. */
  times?: number
  /** The first of the selected requests that it strikes, from 1. */
  from?: number
  /** The test may pass though the rule never strikes. */
  optional?: boolean
}

export interface Actions {
  /** Nothing is done, and the answer is an error, by Kafka's name or number. */
  error(code: string | number): Promise<Rule>
  /** The request is done, and its answer comes late. */
  delay(ms: number): Promise<Rule>
  /** The request is done, and the client is told to pause. */
  throttle(ms: number): Promise<Rule>
  /** Nothing is done, and the connection falls silent. */
  loseRequest(): Promise<Rule>
  /** The request is done, and the connection closes in place of the answer. */
  loseAnswer(): Promise<Rule>
  /** Nothing is done, and the connection closes. */
  close(): Promise<Rule>
  /** Requests are only counted. */
  count(): Promise<Rule>
}

export interface Rule {
  hits(): Promise<number>
  /** Its hits, once they are so many. */
  wait(hits?: number): Promise<number>
  remove(): Promise<void>
}

export interface Broker {
  /** bootstrap.servers: host:port, and of a cluster several with commas between them. */
  readonly bootstrap: string
  /** schema.registry.url, if the option registry is set. */
  readonly registryUrl?: string
  /** The same as a list. */
  readonly brokers: string[]
  /** Ends the broker. It fails if a rule never struck. */
  close(): Promise<void>
  /** Ends all rules: between two tests that share the broker. report is the last requests. */
  finish(): Promise<{ complaints: string[], report: string }>
  topic(name: string, partitions?: number, configs?: Settings): Promise<void>
  /** A topic's committed records by partition and offset, once there are so many. */
  records(topic: string, atLeast?: number): Promise<Message[]>
  /** Puts records into a topic. No rule strikes them. */
  send(topic: string, ...records: (string | Uint8Array | NewMessage)[]): Promise<void>
  /** The offset that a group has committed; -1: none. */
  committed(group: string, topic: string, partition?: number): Promise<number>
  /** The broker that leads a partition; -1: none does. */
  leader(topic: string, partition?: number): Promise<number>
  /** Selects requests, such as 'Produce'. The rule stands once one of its actions is awaited. */
  on(request: string, selectors?: Selectors): Actions
  /** Ends a broker as kill -9 does. */
  kill(node?: number): Promise<void>
  /** Ends a broker, and takes all from its disk that was not synced. */
  powerOff(node?: number): Promise<void>
  /** Ends a broker in order. */
  stop(node?: number): Promise<void>
  /** Starts a broker that has ended, with its disk and at its port. */
  start(node?: number): Promise<void>
  /** Has a broker stand still for a time. It returns at once. */
  pause(node: number, ms: number): Promise<void>
  /** Has a broker refuse records with KAFKA_STORAGE_ERROR. */
  fillDisk(node?: number): Promise<void>
  freeDisk(node?: number): Promise<void>
  /** Keeps two nodes from reaching one another, until heal. */
  cut(a: number, b: number): Promise<void>
  heal(): Promise<void>
  /** Has another broker lead a partition, and returns which. */
  moveLeader(topic: string, partition?: number): Promise<number>
  /** Has another broker coordinate a group, and returns which. */
  moveCoordinator(group: string): Promise<number>
  /** Takes a member out of a group, by its id or its client id; all, if not given. */
  expire(group: string, member?: string): Promise<void>
  /** Moves the brokers' clock. Clients do not know: members of groups were silent for so long. */
  advance(ms: number): Promise<void>
}
