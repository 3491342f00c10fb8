package model

const groupsNotModelled = ``
