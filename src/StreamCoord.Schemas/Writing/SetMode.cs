using StreamCoord.Schemas.Registry;

namespace StreamCoord.Schemas.Writing;

/// <summary>Sets the mode of a subject or scope.</summary>
internal sealed record SetMode(string Subject, string Mode, bool Force) : Command(Subject)
{
    /// <summary>Whether this is the request with which an operator takes over from another registry.</summary>
    public bool TakesOver() => (Subject, Mode) is (SubjectNames.DefaultScope, Modes.ReadWrite);

    public override Outcome Decide(RegistryState state, SchemaParser parser, List<RegistryRecord> records)
    {
        SubjectNames.Check(Subject, mayBeGlobal: true);
        SchemaVersion[] cleared =
            Mode == Modes.Import && !Force && state.ModeOf(Subject) != Modes.Import ? [.. state.InScope(Subject)] : [];
        if (cleared.Any(version => !version.Deleted))
        {
            throw new RegistryException(
                RegistryError.NotPermitted,
                "Import mode needs a scope without subjects. Delete them, or add force=true."
            );
        }
        Delete.RequireUnreferenced(state, cleared, isPermanent: true);
        // After a takeover, this record stays last among the other registry's, whatever compaction removes later.
        if (cleared.Length > 0 || state.HasOtherWriter)
        {
            records.Add(RegistryRecord.OfMaxIds(state));
        }
        records.AddRange(
            state.Conflicts.Select(key =>
                state.Find(key.Subject!, key.Version!.Value, includesDeleted: true) is { } kept
                    ? RegistryRecord.Put(kept)
                    : new RegistryRecord(key, null)
            )
        );
        records.AddRange([.. cleared.Select(RegistryRecord.Remove), RegistryRecord.OfMode(Subject, Mode)]);
        return new Outcome(Mode: Mode);
    }
}

/// <summary>Deletes a mode, and optionally those within the scope. Returns what it was.</summary>
internal sealed record DeleteMode(string Subject, bool IsRecursive) : Command(Subject)
{
    public override Outcome Decide(RegistryState state, SchemaParser parser, List<RegistryRecord> records)
    {
        records.AddRange(
            state
                .Modes.Keys.Where(scope => scope == Subject || (IsRecursive && SubjectNames.ScopesOf(scope).Contains(Subject)))
                .Select(scope => RegistryRecord.OfMode(scope, null))
        );
        return records.Count > 0 || Subject == SubjectNames.DefaultScope
            ? new Outcome(Mode: state.ModeOf(Subject))
            : throw RegistryException.NoSubject(Subject);
    }
}
