using System.Globalization;
using StreamCoord.Schemas.Formats;
using StreamCoord.Schemas.Registry;

namespace StreamCoord.Schemas.Writing;

/// <summary>Adds a version to a subject, unless the subject has it.</summary>
internal sealed record Register(string Subject, SchemaRequest Request, bool Normalize = false) : Command(Subject)
{
    private int? WantedId => Request.Id >= 0 ? Request.Id : null;

    /// <summary>Finds the version that already satisfies the request. This needs no writer and works in every mode.</summary>
    public SchemaVersion? FindRegistered(RegistryState state, SchemaParser parser) =>
        state.Subjects.ContainsKey(Subject) ? FindIn(state, new Draft(state, parser, Subject, Request, Normalize, isNew: false)) : null;

    public override Outcome Decide(RegistryState state, SchemaParser parser, List<RegistryRecord> records)
    {
        SubjectNames.Check(Subject, mayBeGlobal: false);
        var draft = new Draft(state, parser, Subject, Request, Normalize, isNew: true);
        if (FindIn(state, draft) is { } present)
        {
            return new Outcome(present);
        }
        bool isImport = CheckMode(state);
        if (!isImport && draft.FindProblems() is [_, ..] problems)
        {
            throw new RegistryException(
                RegistryError.Incompatible,
                $"The schema is incompatible with an earlier schema for subject '{Subject}': [{string.Join(", ", problems)}]"
            );
        }
        SchemaVersion version = Identify(state, Number(state, draft.Content, parser.Options, isImport), parser);
        if (!state.Contexts.Contains(version.Context))
        {
            records.Add(RegistryRecord.OfContext(version.Context, exists: true));
        }
        records.Add(RegistryRecord.Put(version));
        // The new version replaces soft-deleted ones of the same schema.
        records.AddRange(
            Array
                .FindAll(state.VersionsOf(Subject), old => old.Deleted && old.Id == version.Id && old.Version < version.Version)
                .Where(old => state.Links().All(link => link.Target != (Subject, old.Version)))
                .Select(RegistryRecord.Remove)
        );
        return new Outcome(version);
    }

    // A request for a new version of an equal text is satisfied only by the latest version.
    private SchemaVersion? FindIn(RegistryState state, Draft draft) =>
        draft
            .FindMatches()
            .FirstOrDefault(match =>
                (WantedId ?? match.Id) == match.Id
                && Request.Version switch
                {
                    > 0 => match.Version == Request.Version,
                    RegistryQueries.Latest => match.Metadata?.Find(SchemaMetadata.VersionProperty)
                        == $"{state.Get(Subject, RegistryQueries.Latest).Version}",
                    _ => true,
                }
            );

    private bool CheckMode(RegistryState state)
    {
        state.RequireWritable(Subject);
        bool isImport = state.ModeOf(Subject) == Modes.Import;
        return isImport == WantedId.HasValue
            ? isImport
            : throw new RegistryException(
                RegistryError.NotPermitted,
                isImport
                    ? $"Subject '{Subject}' is in import mode, so the request needs an id."
                    : $"Subject '{Subject}' is not in import mode, so the request cannot choose an id."
            );
    }

    private SchemaVersion Number(RegistryState state, SchemaVersion content, SchemaOptions options, bool isImport)
    {
        SchemaVersion[] versions = state.VersionsOf(Subject);
        if (versions.Length >= options.VersionsMax || versions is [.., { Version: int.MaxValue }])
        {
            throw new RegistryException(
                RegistryError.NotPermitted,
                $"Subject '{Subject}' has too many versions. Delete some permanently, or raise StreamCoord:Schemas:VersionsMax."
            );
        }
        int next = versions is [.., var last] ? last.Version + 1 : 1;
        if (isImport)
        {
            int chosen = Request.Version > 0 ? Request.Version.Value : next;
            return state.Find(Subject, chosen, includesDeleted: true) is { } taken && taken.Id != WantedId
                ? throw new RegistryException(
                    RegistryError.NotPermitted,
                    $"Version {chosen} of subject '{Subject}' already has the id {taken.Id}."
                )
                : content with
                {
                    Version = chosen,
                };
        }
        string? property = content.Metadata?.Find(SchemaMetadata.VersionProperty);
        int wanted =
            Request.Version is not (null or 0) ? Request.Version.Value
            : int.TryParse(property, CultureInfo.InvariantCulture, out int named) ? named
            : 0;
        if (wanted > 0 && wanted != next)
        {
            throw new SchemaException($"The request asks for version {wanted}, but the next version is {next}.");
        }
        return content with
        {
            Version = next,
            Metadata =
                wanted == 0 && property is null ? content.Metadata : SchemaMetadata.Merge(content.Metadata, SchemaMetadata.OfVersion(next)),
        };
    }

    private SchemaVersion Identify(RegistryState state, SchemaVersion version, SchemaParser parser)
    {
        if (WantedId is { } id)
        {
            // Another registry may have formatted the same schema differently. Applying the record refuses any other schema.
            return
                state.WithId(version.Context, id) is [{ IsForeign: true } holder, ..]
                && (holder.HasTextOf(version) || parser.Parse(state, holder).Canonical == version.Schema)
                ? version with
                {
                    Id = id,
                    Utf8 = holder.Utf8,
                    IsForeign = true,
                }
                : version with
                {
                    Id = id,
                };
        }
        int highest = Math.Max(state.MaxIds.GetValueOrDefault(version.Context), state.TakenIdMax);
        return version with
        {
            Id = state.WithGuid(version.ComputeGuid()).Find(other => other.Context == version.Context && other.HasContentOf(version))?.Id
                ?? (
                    highest < int.MaxValue
                        ? highest + 1
                        : throw new RegistryException(RegistryError.NotPermitted, "The context has no ids left. Use another context.")
                ),
        };
    }
}
