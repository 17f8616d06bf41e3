using StreamCoord.Schemas.Registry;

namespace StreamCoord.Schemas.Writing;

/// <summary>Deletes a version, or the whole subject if <c>Version</c> is null. A permanent deletion must follow a soft one.</summary>
internal sealed record Delete(string Subject, int? Version, bool IsPermanent) : Command(Subject)
{
    public override Outcome Decide(RegistryState state, SchemaParser parser, List<RegistryRecord> records)
    {
        SchemaVersion[] versions = Select(state);
        state.RequireWritable(Subject);
        RequireUnreferenced(state, versions, IsPermanent);
        if (!IsPermanent)
        {
            // Compaction keeps only a subject's last deletion, so it also covers the versions that are already deleted.
            records.Add(
                Version is null
                    ? RegistryRecord.OfDeletion(Subject, state.VersionsOf(Subject)[^1].Version)
                    : RegistryRecord.Put(versions[0] with { Deleted = true })
            );
        }
        else
        {
            records.AddRange([RegistryRecord.OfMaxIds(state), .. versions.Select(RegistryRecord.Remove)]);
            if (versions.Length == state.VersionsOf(Subject).Length && !SubjectNames.IsScope(Subject))
            {
                records.AddRange(state.Configs.ContainsKey(Subject) ? [RegistryRecord.OfConfig(Subject, null)] : []);
                records.AddRange(state.Modes.ContainsKey(Subject) ? [RegistryRecord.OfMode(Subject, null)] : []);
            }
        }
        return new Outcome(Deleted: [.. versions.Select(version => version.Version)]);
    }

    /// <summary>Refuses to delete versions that a remaining version refers to.</summary>
    public static void RequireUnreferenced(RegistryState state, IEnumerable<SchemaVersion> deleted, bool isPermanent)
    {
        HashSet<(string, int)> gone = [.. deleted.Select(version => (version.Subject, version.Version))];
        foreach ((SchemaVersion referrer, (string subject, int version)) in state.Links())
        {
            if (
                gone.Contains((subject, version))
                && !gone.Contains((referrer.Subject, referrer.Version))
                && (isPermanent || !referrer.Deleted)
            )
            {
                throw new RegistryException(
                    RegistryError.Referenced,
                    $"The schema with id {referrer.Id} refers to version {version} of subject '{subject}'. Delete that schema first."
                );
            }
        }
    }

    private SchemaVersion[] Select(RegistryState state)
    {
        SchemaVersion one = state.Get(
            Subject,
            Version ?? RegistryQueries.Latest,
            includesDeleted: IsPermanent || Version != RegistryQueries.Latest
        );
        SchemaVersion[] named = Version is null ? state.VersionsOf(Subject) : [one];
        SchemaVersion[] live = Array.FindAll(named, version => !version.Deleted);
        string what = Version is null ? $"Subject '{Subject}'" : $"Version {one.Version} of subject '{Subject}'";
        return (IsPermanent, live) switch
        {
            (true, []) => named,
            (false, not []) => live,
            (true, _) => throw new RegistryException(
                Version is null ? RegistryError.SubjectNotSoftDeleted : RegistryError.VersionNotSoftDeleted,
                $"{what} must be soft deleted first. Delete it without permanent=true."
            ),
            _ => throw new RegistryException(
                Version is null ? RegistryError.SubjectSoftDeleted : RegistryError.VersionSoftDeleted,
                $"{what} was soft deleted. Add permanent=true to remove it."
            ),
        };
    }
}

/// <summary>Removes an empty context, given as its scope.</summary>
internal sealed record DeleteContext(string Subject) : Command(Subject)
{
    public override Outcome Decide(RegistryState state, SchemaParser parser, List<RegistryRecord> records)
    {
        string context = SubjectNames.ContextOf(Subject);
        if (state.InScope(Subject).Any())
        {
            throw new RegistryException(RegistryError.ContextNotEmpty, $"Context '{context}' has subjects. Delete them permanently first.");
        }
        records.Add(RegistryRecord.OfContext(context, exists: false));
        return new Outcome();
    }
}
