using System.Net;
using System.Text.Json.Nodes;

namespace StreamCoord.Cli.Apply;

/// <summary>How one object differs from the files. At most one member is set.</summary>
internal sealed record Finding(Step? Step = null, string? Obstacle = null, string? Kept = null);

/// <summary>One kind of object, under its key in all given files. For one command.</summary>
internal abstract class Section(string key)
{
    /// <summary>Its key in a file, such as "topics".</summary>
    public string Key => key;

    /// <summary>All sections in the order in which they are applied. Permissions and limits precede what they guard.</summary>
    public static IReadOnlyList<Section> All(Target target, IReadOnlyList<string>? exportedSubtrees = null)
    {
        var roles = new RoleSection(target);
        var teams = new TeamSection(target, roles);
        var queues = new QueueSection(target);
        return
        [
            teams,
            new AclSection(target),
            new QuotaSection(target),
            new UserSection(target),
            roles,
            new SchemaSection(target),
            new ZNodeSection(target, exportedSubtrees ?? []),
            new TopicSection(target, teams, queues),
            queues,
        ];
    }

    /// <summary>Adds the objects of one file.</summary>
    public abstract void Read(YamlValue content);

    /// <summary>Reads the cluster, and checks each step as far as that is possible without making it.</summary>
    public abstract Task<IReadOnlyList<Finding>> CompareAsync(Ownership ownership, bool prunes);

    /// <summary>Returns the cluster's objects as they are written in a file.</summary>
    public abstract Task<JsonNode> ExportAsync();
}

/// <summary>A section whose objects have names. A method that plans a step throws <see cref="Target.Obstacle"/> if there is none.</summary>
/// <typeparam name="TWanted">What a file says about an object.</typeparam>
/// <typeparam name="TPresent">What the cluster says.</typeparam>
internal abstract class Section<TWanted, TPresent>(Target target, string key, string noun) : Section(key)
    where TPresent : class
{
    // With YAML's aliases, a small file can stand for far more.
    private const int ObjectsMax = 1_000_000;

    private readonly OrderedDictionary<string, (TWanted Wanted, YamlValue Source)> _listed = [];

    protected Target Target => target;

    protected Invocation Call => target.Call;

    protected IEnumerable<KeyValuePair<string, TWanted>> Listed => _listed.Select(each => KeyValuePair.Create(each.Key, each.Value.Wanted));

    /// <summary>The names that the comparison in progress prunes.</summary>
    protected IReadOnlySet<string> Pruned { get; private set; } = new HashSet<string>();

    /// <summary>Whether a file lists this object.</summary>
    public bool Lists(string name) => _listed.ContainsKey(name);

    public override async Task<IReadOnlyList<Finding>> CompareAsync(Ownership ownership, bool prunes)
    {
        string prefix = KeyOf("");
        string[] unlisted =
        [
            .. ownership
                .Keys.Where(each => each.StartsWith(prefix, StringComparison.Ordinal))
                .Select(each => each[prefix.Length..])
                .Where(name => !Lists(name))
                .Order(StringComparer.Ordinal),
        ];
        // A user whose files have no such objects may not be allowed to list them.
        if (_listed.Count + unlisted.Length == 0)
        {
            return [];
        }
        IReadOnlyDictionary<string, TPresent> present = await FindAsync([.. _listed.Keys, .. unlisted]);
        string[] abandoned = [.. unlisted.Where(name => ownership.IsAbandoned(KeyOf(name), IdentityIn(present, name)))];
        Pruned = prunes ? abandoned.ToHashSet() : [];
        foreach ((string name, (_, YamlValue source)) in _listed)
        {
            ownership.List(KeyOf(name), source.File, IdentityIn(present, name));
        }
        return await target.SelectAsync([.. _listed.Keys, .. abandoned], name => CompareAsync(name, present.GetValueOrDefault(name)));
    }

    /// <summary>Adds an object of a file.</summary>
    protected void Add(string name, TWanted wanted, YamlValue source)
    {
        source.Require(_listed.Count == ObjectsMax ? $"The files have more than {ObjectsMax} {Key}. Apply them in parts." : null);
        source.Require(
            _listed.TryAdd(name, (wanted, source)) ? null : $"The {noun} '{name}' is also at {_listed[name].Source.Place}. Remove one."
        );
    }

    /// <summary>What the files say about an object that they list.</summary>
    protected TWanted WantedOf(string name) => _listed[name].Wanted;

    /// <summary>Returns at least those of these objects that exist.</summary>
    protected abstract Task<IReadOnlyDictionary<string, TPresent>> FindAsync(IReadOnlyList<string> names);

    /// <summary>Tells an object from an earlier one of its name. Empty if the name says all about it.</summary>
    protected virtual string IdentityOf(TPresent present) => "";

    protected abstract Task<Step> CreateAsync(string name, TWanted wanted);

    /// <summary>Returns null if the object matches.</summary>
    protected virtual Task<Step?> ChangeAsync(string name, TWanted wanted, TPresent present) => Task.FromResult<Step?>(null);

    protected abstract Task<Step> DeleteAsync(string name, TPresent present);

    private string KeyOf(string name) => $"{noun} {name}";

    private string? IdentityIn(IReadOnlyDictionary<string, TPresent> present, string name) =>
        present.TryGetValue(name, out TPresent? found) ? IdentityOf(found) : null;

    private async Task<Finding> CompareAsync(string name, TPresent? present)
    {
        if (!Lists(name) && !Pruned.Contains(name))
        {
            return new(Kept: $"{KeyOf(name)} is no longer listed. --prune deletes it.");
        }
        try
        {
            Step? step =
                !Lists(name) ? await DeleteAsync(name, present!)
                : present is null ? await CreateAsync(name, WantedOf(name))
                : await ChangeAsync(name, WantedOf(name), present);
            return new(
                step is null
                    ? null
                    : step with
                    {
                        Key = KeyOf(name),
                        Basis = $"{(present is null ? "" : IdentityOf(present))} {step.Basis}",
                    }
            );
        }
        catch (CliException refusal) when (refusal.Status is >= HttpStatusCode.BadRequest and < HttpStatusCode.InternalServerError)
        {
            return new(Obstacle: $"{KeyOf(name)} ({(Lists(name) ? _listed[name].Source.Place : "to be pruned")}): {refusal.Message}");
        }
    }
}
