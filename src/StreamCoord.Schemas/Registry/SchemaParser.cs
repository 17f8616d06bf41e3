using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text;
using StreamCoord.Schemas.Formats;

namespace StreamCoord.Schemas.Registry;

/// <summary>Resolves references and parses schemas. Keeps a bounded number of stored ones. Thread-safe.</summary>
internal sealed class SchemaParser(SchemaOptions options)
{
    // A parsed schema takes several times the memory of its text.
    private const long CachedCharsMax = 4 * 1024 * 1024;
    private const int CharsPerEntry = 1_024;

    private readonly ConcurrentDictionary<SchemaVersion, ParsedSchema> _cache = new(ReferenceEqualityComparer.Instance);
    private readonly ConditionalWeakTable<SchemaVersion, StrongBox<int>> _normalizedHashes = [];
    private long _cachedChars;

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
        long chars = CharsPerEntry + source.Text.Length + source.References.Sum(reference => (long)reference.Text.Length);
        if (Interlocked.Add(ref _cachedChars, chars) > CachedCharsMax)
        {
            _cache.Clear();
            Interlocked.Exchange(ref _cachedChars, chars);
        }
        return _cache[stored] = parsed;
    }

    /// <summary>Parses a schema from a request.</summary>
    /// <exception cref="SchemaException">It is invalid, or a reference is missing.</exception>
    public ParsedSchema ParseNew(RegistryState state, SchemaVersion draft, bool isStrict)
    {
        SchemaSource source = Resolve(state, draft, isStrict);
        long bytes =
            Encoding.UTF8.GetByteCount(source.Text) + source.References.Sum(reference => (long)Encoding.UTF8.GetByteCount(reference.Text));
        return bytes <= options.SchemaBytesMax
            ? ParsedSchema.Parse(draft.Type, source)
            : throw new RegistryException(
                RegistryError.SchemaTooLarge,
                $"The schema and its references have {bytes} bytes. StreamCoord:Schemas:SchemaBytesMax is {options.SchemaBytesMax}."
            );
    }

    /// <summary>Compares by a remembered hash first, so that a lookup does not parse all of a subject's versions each time.</summary>
    public bool HasNormalizedText(RegistryState state, SchemaVersion stored, string text, int hash) =>
        _normalizedHashes.GetOrAdd(stored, _ => new(Parse(state, stored).Normalized.GetHashCode(StringComparison.Ordinal))).Value == hash
        && Parse(state, stored).Normalized == text;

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
