using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text;
using StreamCoord.Schemas.Formats;

namespace StreamCoord.Schemas.Registry;

/// <summary>Resolves references and parses schemas. Keeps a bounded number of stored ones. Thread-safe.</summary>
internal sealed class SchemaParser(SchemaOptions options)
{
    // A parsed schema takes several times the memory of its text, and more if its elements are short.
    private const long CachedWeightMax = 6 * 1024 * 1024;
    private const int WeightPerEntry = 1_024;
    private const int WeightPerElement = 4;

    private readonly ConcurrentDictionary<SchemaVersion, ParsedSchema> _cache = new(ReferenceEqualityComparer.Instance);
    private readonly ConditionalWeakTable<SchemaVersion, StrongBox<int>> _normalizedHashes = [];
    private long _cachedWeight;

    public SchemaOptions Options => options;

    /// <summary>Parses a version of the state.</summary>
    /// <exception cref="SchemaException">It is invalid, or a reference is missing.</exception>
    public ParsedSchema Parse(RegistryState state, SchemaVersion stored)
    {
        if (_cache.TryGetValue(stored, out ParsedSchema? parsed))
        {
            return parsed;
        }
        SchemaSource source = Resolve(state, stored, isStrict: false);
        parsed = ParsedSchema.Parse(stored.Type, source);
        var size = SchemaSize.Of(source);
        long weight = WeightPerEntry + size.Bytes + (WeightPerElement * size.Elements);
        if (Interlocked.Add(ref _cachedWeight, weight) > CachedWeightMax)
        {
            _cache.Clear();
            Interlocked.Exchange(ref _cachedWeight, weight);
        }
        return _cache[stored] = parsed;
    }

    /// <summary>Parses a schema from a request.</summary>
    /// <exception cref="SchemaException">It is invalid, or a reference is missing.</exception>
    public ParsedSchema ParseNew(RegistryState state, SchemaVersion draft, bool isStrict, bool isAsWritten = false)
    {
        SchemaSource source = Resolve(state, draft, isStrict) with { IsAsWritten = isAsWritten };
        return FindExcess(SchemaSize.Of(source)) is { } excess
            ? throw new RegistryException(RegistryError.SchemaTooLarge, excess)
            : ParsedSchema.Parse(draft.Type, source);
    }

    /// <summary>
    /// Estimates the memory for parsing a request's schema, or the subject's latest version if the request has none. Returns 0 for a
    /// request that is refused before parsing.
    /// </summary>
    public long EstimateMemory(RegistryState state, string subject, SchemaRequest request)
    {
        SchemaVersion? content = string.IsNullOrWhiteSpace(request.Schema)
            ? state.Find(subject, RegistryQueries.Latest)
            : new SchemaVersion(
                subject,
                0,
                0,
                Encoding.UTF8.GetBytes(request.Schema),
                SchemaTypes.Parse(request.SchemaType),
                request.References
            );
        if (content is null || content.References?.Any(reference => reference is not { Name: not null, Subject: not null }) == true)
        {
            return 0;
        }
        try
        {
            var size = SchemaSize.Of(Resolve(state, content, isStrict: false));
            return FindExcess(size) is null ? size.EstimateMemory(content.Type) : 0;
        }
        catch (SchemaException)
        {
            return 0;
        }
    }

    /// <summary>Compares by a remembered hash first, so that a lookup does not parse all of a subject's versions each time.</summary>
    public bool HasNormalizedText(RegistryState state, SchemaVersion stored, string text, int hash) =>
        _normalizedHashes.GetOrAdd(stored, _ => new(Parse(state, stored).Normalized.GetHashCode(StringComparison.Ordinal))).Value == hash
        && Parse(state, stored).Normalized == text;

    private string? FindExcess(SchemaSize size) =>
        size.Bytes > options.SchemaBytesMax
            ? $"The schema and its references have {size.Bytes} bytes. StreamCoord:Schemas:SchemaBytesMax is {options.SchemaBytesMax}."
        : size.Elements > options.ElementsMax
            ? $"The schema and its references have {size.Elements} elements. StreamCoord:Schemas:ElementsMax is {options.ElementsMax}."
        : null;

    private SchemaSource Resolve(RegistryState state, SchemaVersion root, bool isStrict)
    {
        List<(string, string)> resolved = [];
        HashSet<string> names = [];
        Visit(root, 0);
        return new SchemaSource(root.Schema, resolved, isStrict, options.DepthMax);

        // Each name is visited once, which also ends a cycle in a copied topic.
        void Visit(SchemaVersion referrer, int depth)
        {
            foreach (
                (string name, string subject, int version) in (referrer.References ?? []).Where(reference => names.Add(reference.Name))
            )
            {
                if (depth >= options.DepthMax || names.Count > options.ReferencesMax)
                {
                    throw new SchemaException("Its references exceed StreamCoord:Schemas:ReferencesMax or StreamCoord:Schemas:DepthMax.");
                }
                SchemaVersion target = state.Find(SubjectNames.Qualify(subject, referrer.Context), version, includesDeleted: true)
                    ?? throw new SchemaException(
                        $"The reference '{name}' names version {version} of subject '{subject}', which does not exist."
                    );
                Visit(target, depth + 1);
                resolved.Add((name, target.Schema));
            }
        }
    }
}
