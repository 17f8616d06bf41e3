using System.Buffers.Binary;
using StreamCoord.Schemas.Registry;

namespace StreamCoord.Schemas.Payloads;

/// <summary>How a key or value names its schema: by number, or by GUID if that is set.</summary>
internal readonly record struct SchemaId(int Number, Guid? Guid)
{
    public const int NumberBytes = 5;
    private const int GuidBytes = 17;

    public int SizeBytes => Guid is null ? NumberBytes : GuidBytes;

    /// <summary>The header that holds the id and any message indexes. It takes precedence over a prefix.</summary>
    public static ReadOnlySpan<byte> HeaderOf(bool isKey) => isKey ? "__key_schema_id"u8 : "__value_schema_id"u8;

    public static SchemaId? Read(ReadOnlySpan<byte> bytes) =>
        bytes switch
        {
            [0, ..] and { Length: >= NumberBytes } => new SchemaId(BinaryPrimitives.ReadInt32BigEndian(bytes[1..]), null),
            [1, ..] and { Length: >= GuidBytes } => new SchemaId(0, new Guid(bytes[1..GuidBytes], bigEndian: true)),
            _ => null,
        };

    /// <summary>Finds the schema's version in a subject, in any context. Soft-deleted versions count.</summary>
    public SchemaVersion? FindIn(RegistryState state, string subject)
    {
        subject = state.FollowAlias(subject);
        return Guid is { } guid ? state.WithGuid(guid).FindLast(IsInSubject)
            : state.FindById(Number, subject) is { } found && IsInSubject(found) ? found
            : null;

        bool IsInSubject(SchemaVersion version) => version.Subject == subject || SubjectNames.Split(version.Subject).Name == subject;
    }

    /// <summary>The schema's versions in all subjects. Without a subject, a number belongs to the default context.</summary>
    public IReadOnlyList<SchemaVersion> FindAll(RegistryState state) =>
        Guid is { } guid ? state.WithGuid(guid) : state.WithId(SubjectNames.DefaultContext, Number);

    public override string ToString() => Guid?.ToString() ?? $"{Number}";
}
