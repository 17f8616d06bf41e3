using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace StreamCoord.Grains.Tiering;

/// <summary>
/// Tells a copy of a whole cluster from a silo that has moved to another disk (ADR 0041). A silo marks its directory if that is a copy, and
/// any silo with an original directory accepts the marks. So they stay only in a cluster without originals. Pure; immutable.
/// </summary>
/// <param name="Nodes">The data directory of each node.</param>
internal sealed record KnownDirectories(ImmutableDictionary<int, KnownDirectory> Nodes)
{
    public static KnownDirectories None { get; } = new([]);

    /// <summary>Whether a silo runs on a copy that no other has accepted.</summary>
    [JsonIgnore]
    public bool HasCopies => Nodes.Values.Any(directory => directory.CopiedAt is not null);

    /// <summary>Whether there are copies, and a silo that has not marked its directory may still accept them.</summary>
    [JsonIgnore]
    public bool IsUndecided => HasCopies && Nodes.Values.Any(directory => directory.CopiedAt is null);

    /// <summary>Takes a silo's directory into account. The result is equal to this instance if that changes nothing.</summary>
    public KnownDirectories Advance(NodeId node, Guid id, DateTimeOffset birth) =>
        Nodes.GetValueOrDefault(node.Value) is not { } known || known.Id != id
            // An empty directory that joins a copy must not become its original.
            ? (HasCopies ? this : With(node, new(id, birth)))
        : known.Birth == birth ? With(node, new(id, birth)).Accept()
        : With(node, known with { CopiedAt = birth });

    /// <summary>Lets the copies count as originals.</summary>
    public KnownDirectories Accept() =>
        HasCopies
            ? new(
                Nodes.ToImmutableDictionary(
                    each => each.Key,
                    each => new KnownDirectory(each.Value.Id, each.Value.CopiedAt ?? each.Value.Birth)
                )
            )
            : this;

    private KnownDirectories With(NodeId node, KnownDirectory directory) =>
        Nodes.GetValueOrDefault(node.Value) == directory ? this : new(Nodes.SetItem(node.Value, directory));
}

/// <summary>A data directory. Immutable.</summary>
/// <param name="Id">Its incarnation, which a copy keeps.</param>
/// <param name="Birth">When it was created.</param>
/// <param name="CopiedAt">When the copy on which its silo now runs was created, or null.</param>
internal sealed record KnownDirectory(Guid Id, DateTimeOffset Birth, DateTimeOffset? CopiedAt = null);
