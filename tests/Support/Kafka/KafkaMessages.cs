using System.Buffers;
using System.Reflection;
using StreamCoord.Protocol.Kafka;

namespace StreamCoord.TestSupport.Kafka;

/// <summary>Reads and writes any Kafka message type through reflection. Stateless.</summary>
public static class KafkaMessages
{
    /// <summary>All message types.</summary>
    public static IReadOnlyList<Type> Types { get; } =
    [
        .. typeof(KafkaReader)
            .Assembly.GetExportedTypes()
            .Where(type => type.GetInterfaces().Any(one => one.IsGenericType && one.GetGenericTypeDefinition() == typeof(IKafkaMessage<>))),
    ];

    /// <summary>The message type for an API and version, or null. <paramref name="kind"/> is Request or Response.</summary>
    public static Type? Find(int api, string kind, short version) =>
        Types.SingleOrDefault(type =>
            KindOf(type) == kind && ApiKeyOf(type) == api && VersionMinOf(type) <= version && version <= VersionMaxOf(type)
        );

    /// <summary>Request or Response.</summary>
    public static string KindOf(Type type) => type.Name.EndsWith("Request", StringComparison.Ordinal) ? "Request" : "Response";

    /// <summary>The message's API key.</summary>
    public static short ApiKeyOf(Type type) => Constant(type, "ApiKey");

    /// <summary>The message's lowest version.</summary>
    public static short VersionMinOf(Type type) => Constant(type, "VersionMin");

    /// <summary>The message's highest version.</summary>
    public static short VersionMaxOf(Type type) => Constant(type, "VersionMax");

    /// <summary>Reads a message that must consume all the bytes.</summary>
    /// <exception cref="KafkaFormatException">The bytes are not exactly one message.</exception>
    public static IKafkaBody Read(Type type, ReadOnlyMemory<byte> bytes, short version) =>
        (IKafkaBody)
            typeof(KafkaMessages)
                .GetMethod(nameof(ReadWhole), BindingFlags.NonPublic | BindingFlags.Static)!
                .MakeGenericMethod(type)
                .Invoke(null, BindingFlags.DoNotWrapExceptions, null, [bytes, version], null)!;

    /// <summary>Serializes a message. The result has the size that the writer counted.</summary>
    public static byte[] Write(IKafkaBody body, short version)
    {
        using var writer = new KafkaWriter();
        body.Write(writer, version);
        var target = new ArrayBufferWriter<byte>();
        writer.CopyTo(target);
        return writer.Length == target.WrittenCount
            ? target.WrittenSpan.ToArray()
            : throw new InvalidOperationException($"{writer.Length} bytes are counted and {target.WrittenCount} are written.");
    }

    private static T ReadWhole<T>(ReadOnlyMemory<byte> bytes, short version)
        where T : IKafkaMessage<T>
    {
        var reader = new KafkaReader(bytes);
        T message = T.Read(ref reader, version);
        return reader.Left == 0 ? message : throw new KafkaFormatException($"{reader.Left} bytes are left.");
    }

    private static short Constant(Type type, string name) => (short)type.GetProperty(name)!.GetValue(null)!;
}
