apiRules:
  - exclude:
      uidRegex: ^OrleansCodeGen
