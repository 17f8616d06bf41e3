namespace StreamCoord.Schemas.Registry;

/// <summary>Finds versions by subject, number and id, with the registry's rules for aliases, contexts and deletion.</summary>
internal static class RegistryQueries
{
    public const int Latest = -1;

    public static string FollowAlias(this RegistryState state, string subject) =>
        state.Configs.GetValueOrDefault(subject)?.Alias is [_, ..] alias
            ? SubjectNames.Qualify(alias, SubjectNames.ContextOf(subject))
            : subject;

    /// <summary>For reads: an unqualified subject that the default context lacks is looked for in the others.</summary>
    public static string Locate(this RegistryState state, string subject) =>
        state.Subjects.ContainsKey(subject) ? subject : state.InEachContext(subject).FirstOrDefault(state.Subjects.ContainsKey, subject);

    public static SubjectConfig ConfigOf(this RegistryState state, string subject, SchemaOptions options) =>
        SubjectNames
            .ScopesOf(subject)
            .Aggregate(state.Configs.GetValueOrDefault(subject) ?? new SubjectConfig(), (config, scope) =>
                config.Inherit(state.Configs.GetValueOrDefault(scope))
            )
            .Inherit(new SubjectConfig(options.Compatibility));

    public static SchemaVersion? Find(this RegistryState state, string subject, int version, bool includesDeleted = false) =>
        Array.FindLast(state.VersionsOf(subject), each =>
            (version == Latest || each.Version == version) && (includesDeleted || !each.Deleted)
        );

    public static SchemaVersion Get(this RegistryState state, string subject, int version, bool includesDeleted = false) =>
        state.Find(subject, version, includesDeleted)
        ?? throw (
            state.Find(subject, Latest, includesDeleted) is null
                ? RegistryException.NoSubject(subject)
                : new RegistryException(RegistryError.VersionNotFound, $"Version {version} not found.")
        );

    /// <summary>Finds an id under the subject in any context that the subject may mean, or else in the subject's own context.</summary>
    public static SchemaVersion? FindById(this RegistryState state, int id, string? subject = null)
    {
        foreach (string candidate in subject is null ? [] : state.InEachContext(subject))
        {
            if (Array.FindLast(state.VersionsOf(candidate), version => version.Id == id) is { } found)
            {
                return found;
            }
        }
        return state.WithId(SubjectNames.ContextOf(subject ?? ""), id) is [.., var newest] ? newest : null;
    }

    /// <summary>Pairs each version that has references with each version that it refers to.</summary>
    public static IEnumerable<(SchemaVersion Referrer, (string Subject, int Version) Target)> Links(this RegistryState state) =>
        from referrer in state.All
        where referrer.References is not null
        from reference in referrer.References!
        select (referrer, (SubjectNames.Qualify(reference.Subject, referrer.Context), reference.Version));

    private static IEnumerable<string> InEachContext(this RegistryState state, string subject) =>
        SubjectNames.IsQualified(subject) || state.Contexts.Count == 1
            ? [subject]
            : state.Contexts.Select(context => SubjectNames.Qualify(subject, context));
}
