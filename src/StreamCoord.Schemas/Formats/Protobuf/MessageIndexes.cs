namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>The prefix of a record that selects its message: a count and indexes as zigzag varints, or 0 for the first message.</summary>
internal static class MessageIndexes
{
    public static (ProtoMessage Message, int SizeBytes) Read(ProtoFile file, ReadOnlySpan<byte> payload)
    {
        var reader = new WireReader(payload, 0);
        ulong count = reader.Varint();
        var message = Child(file, count == 0 ? 0 : reader.Varint());
        for (ulong i = 1; i < count / 2; i++)
        {
            message = Child(message, reader.Varint());
        }

        return count % 2 == 0 ? (message, reader.Position) : throw Unknown();
    }

    public static void Write(ProtoMessage message, WireWriter writer)
    {
        Stack<int> indexes = new();
        if (message != message.File.Messages[0])
        {
            for (var step = message; step is not null; step = step.Parent as ProtoMessage)
            {
                indexes.Push(step.Parent!.Messages.IndexOf(step));
            }
        }

        writer.Varint((ulong)indexes.Count * 2);
        foreach (int index in indexes)
        {
            writer.Varint((ulong)index * 2);
        }
    }

    // The JavaScript serializer does not count map entries, unlike the others. An entry is never a record, so its index reveals that.
    private static ProtoMessage Child(ProtoScope scope, ulong zigzag) =>
        zigzag % 2 != 0 || zigzag / 2 >= (ulong)scope.Messages.Count ? throw Unknown()
        : scope.Messages[(int)(zigzag / 2)] is { IsMapEntry: false } message ? message
        : scope.Messages.Where(other => !other.IsMapEntry).ElementAtOrDefault((int)(zigzag / 2)) ?? throw Unknown();

    private static SchemaException Unknown() =>
        new("The record's message indexes select no message of the schema. Check the schema id and the serializer.");
}
