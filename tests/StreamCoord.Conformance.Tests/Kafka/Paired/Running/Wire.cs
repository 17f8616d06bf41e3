using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using StreamCoord.Conformance.Tests.Kafka.Apache;
using StreamCoord.Protocol.Kafka;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.TestSupport.Kafka;

namespace StreamCoord.Conformance.Tests.Kafka.Paired.Running;

/// <summary>
/// A connection that sends any request in any version, without waiting for earlier responses. Owns its socket. Not thread-safe.
/// </summary>
internal sealed class Wire : IDisposable
{
    private static readonly Dictionary<Type, (short Key, Func<short, bool> IsFlexible, Type Response)> Apis = KafkaMessages
        .Types.Where(type => KafkaMessages.KindOf(type) == "Request")
        .ToDictionary(
            type => type,
            type =>
                (
                    KafkaMessages.ApiKeyOf(type),
                    type.GetMethod(nameof(FetchRequest.IsFlexible))!.CreateDelegate<Func<short, bool>>(),
                    KafkaMessages.Find(KafkaMessages.ApiKeyOf(type), "Response", KafkaMessages.VersionMinOf(type))!
                )
        );

    private readonly TcpClient _client = new(AddressFamily.InterNetwork) { NoDelay = true };
    private NetworkStream _stream = null!;
    private Task _lastRead = Task.CompletedTask;
    private int _correlationId;

    /// <summary>Completes when every request so far has its response.</summary>
    public Task Answered => _lastRead;

    public static async Task<Wire> OpenAsync(string address)
    {
        var wire = new Wire();
        await wire._client.ConnectAsync(IPEndPoint.Parse(address));
        wire._stream = wire._client.GetStream();
        return wire;
    }

    /// <summary>Opens a connection, and logs in as the user to whom ACLs apply.</summary>
    public static async Task<Wire> LogInAsync(string address)
    {
        Wire wire = await OpenAsync(address);
        await wire.AskAsync(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 1);
        var login = new SaslAuthenticateRequest { AuthBytes = Encoding.UTF8.GetBytes($"\0{KafkaBroker.User}\0{KafkaBroker.Password}") };
        Assert.Equal(0, (await wire.AskAsync<SaslAuthenticateResponse>(login, 2)).ErrorCode);
        return wire;
    }

    /// <summary>A copy that has only the fields of the version.</summary>
    public static IKafkaBody Copy(IKafkaBody message, short version) =>
        KafkaMessages.Read(message.GetType(), KafkaMessages.Write(message, version), version);

    public void Dispose() => _client.Dispose();

    /// <summary>Sends at once. The task has the response, or null if the broker closed the connection.</summary>
    public Task<IKafkaBody?> AskAsync(IKafkaBody request, short version)
    {
        Send(request, version);
        Task<IKafkaBody?> read = ReadAsync(_lastRead, request.GetType(), version, _correlationId);
        _lastRead = read;
        return read;
    }

    public async Task<T> AskAsync<T>(IKafkaBody request, short version) =>
        (T)(await AskAsync(request, version) ?? throw new IOException($"The broker closed the connection after {request.GetType().Name}."));

    /// <summary>Sends a request that has no response.</summary>
    public void Send(IKafkaBody request, short version)
    {
        using var writer = new KafkaWriter();
        writer.WriteInt32(0);
        writer.WriteInt16(Apis[request.GetType()].Key);
        writer.WriteInt16(version);
        writer.WriteInt32(++_correlationId);
        writer.WriteString("paired", flexible: false);
        if (Apis[request.GetType()].IsFlexible(version))
        {
            writer.WriteUnsignedVarint(0);
        }
        request.Write(writer, version);
        byte[] frame = [.. writer.Parts.SelectMany(part => part.ToArray())];
        BinaryPrimitives.WriteInt32BigEndian(frame, frame.Length - sizeof(int));
        try
        {
            _stream.Write(frame);
        }
        catch (IOException)
        {
            // The next read finds the connection closed.
        }
    }

    private async Task<IKafkaBody?> ReadAsync(Task previous, Type request, short version, int correlationId)
    {
        await previous;
        byte[] frame = new byte[sizeof(int)];
        try
        {
            await _stream.ReadExactlyAsync(frame);
            frame = new byte[BinaryPrimitives.ReadInt32BigEndian(frame)];
            await _stream.ReadExactlyAsync(frame);
        }
        catch (Exception closed) when (closed is IOException or ObjectDisposedException)
        {
            return null;
        }
        Assert.Equal(correlationId, BinaryPrimitives.ReadInt32BigEndian(frame));
        bool hasTags = Apis[request].IsFlexible(version) && request != typeof(ApiVersionsRequest);
        return KafkaMessages.Read(Apis[request].Response, frame.AsMemory(sizeof(int) + (hasTags ? 1 : 0)), version);
    }
}
