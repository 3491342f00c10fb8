package model

const logsNotModelled = ``
