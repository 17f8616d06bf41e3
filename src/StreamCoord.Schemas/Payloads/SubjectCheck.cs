using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using StreamCoord.Schemas.Formats;
using StreamCoord.Schemas.Registry;

namespace StreamCoord.Schemas.Payloads;

/// <summary>Why a key or value is refused, and whether a later state of the registry could accept it.</summary>
internal sealed record SubjectProblem(string Message, bool IsMiss);

/// <summary>Checks that the keys or the values of one append name schemas of their subject.</summary>
internal sealed class SubjectCheck(RegistryState state, SchemaParser parser, string topic, bool isKey, SubjectStrategy strategy)
{
    private const int AcceptedMax = 16;

    // The bytes that decided the first acceptances. The records of an append use few schemas.
    private readonly List<byte[]> _accepted = [];

    // The numeric id of the last acceptance, if it alone decided; otherwise a value outside the range of ids.
    private long _lastNumber = long.MaxValue;

    public bool IsKey => isKey;

    /// <summary>Takes the schema id header if there is one, or else the key or value.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public SubjectProblem? Check(ReadOnlySpan<byte> bytes) =>
        bytes is [0, _, _, _, _, ..] && BinaryPrimitives.ReadInt32BigEndian(bytes[1..]) == _lastNumber ? null : LookUp(bytes);

    private SubjectProblem? LookUp(ReadOnlySpan<byte> bytes)
    {
        foreach (byte[] accepted in _accepted)
        {
            if (bytes.StartsWith(accepted))
            {
                return null;
            }
        }
        if (SchemaId.Read(bytes) is not { } id)
        {
            return new("It has no schema id. Use a schema registry serializer.", IsMiss: false);
        }
        try
        {
            (string? name, int indexBytes) = (null, 0);
            if (strategy != SubjectStrategy.TopicName)
            {
                if (id.FindAll(state) is not [var version, ..])
                {
                    return new($"Schema {id} is unknown. Register the schema first.", IsMiss: true);
                }
                (name, indexBytes) = parser.Parse(state, version).ReadName(bytes[id.SizeBytes..]);
            }
            string subject = strategy.SubjectOf(topic, isKey, name);
            // A subject of the same name in another context has other ACLs, so it counts only if the default context has none.
            string own = state.FollowAlias(subject);
            if (
                id.FindIn(state, subject) is not { } found
                || (
                    state.Subjects.ContainsKey(own)
                    && !Array.Exists(state.VersionsOf(own), version =>
                        version.Guid == found.Guid && (id.Guid is not null || version.Id == found.Id)
                    )
                )
            )
            {
                return new($"Schema {id} is not registered under the subject '{subject}'. Register it there first.", IsMiss: true);
            }
            _lastNumber = id.Guid is null && indexBytes == 0 ? id.Number : _lastNumber;
            if (_accepted.Count < AcceptedMax)
            {
                _accepted.Add(bytes[..(id.SizeBytes + indexBytes)].ToArray());
            }
            return null;
        }
        catch (SchemaException refusal)
        {
            return new(refusal.Message, IsMiss: false);
        }
    }
}
