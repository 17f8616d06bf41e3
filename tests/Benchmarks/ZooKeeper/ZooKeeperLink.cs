using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper.Messages;

namespace StreamCoord.Benchmarks.ZooKeeper;

/// <summary>A minimal session, so that the client is not the bottleneck. Not thread-safe.</summary>
internal sealed class ZooKeeperLink : IDisposable
{
    public const int TimeoutMs = 30_000;

    private const int HeaderBytes = 16;
    private const int ErrorOffset = 12;

    private readonly Queue<long> _sendTimes = new();
    private readonly ArrayBufferWriter<byte> _output = new();
    private readonly byte[] _input = new byte[64 * 1024];
    private int _inputBytes;
    private int _xid;

    /// <summary>Connects and requests a session; <see cref="AwaitSession"/> waits for it.</summary>
    public ZooKeeperLink(string endpoint)
    {
        Socket.Connect(IPEndPoint.Parse(endpoint));
        Send(new ConnectRequest(0, Zxid.Zero, TimeoutMs, SessionId.None, new byte[16], false));
    }

    public Socket Socket { get; } =
        new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true, ReceiveTimeout = TimeoutMs };

    public void Dispose() => Socket.Dispose();

    /// <summary>Waits for the session.</summary>
    public void AwaitSession()
    {
        var reader = new JuteReader(Receive());
        if (ConnectResponse.Read(ref reader).TimeoutMs <= 0)
        {
            throw new InvalidOperationException("The server refused the session.");
        }
    }

    /// <summary>Sends a request and waits for its reply, which must be a success and the next message.</summary>
    public void Ask<TRequest>(OpCode opCode, TRequest request)
        where TRequest : IJuteRecord<TRequest>
    {
        Begin(opCode, request);
        Check(Receive());
    }

    /// <summary>Sends a request.</summary>
    public void Begin<TRequest>(OpCode opCode, TRequest request)
        where TRequest : IJuteRecord<TRequest>
    {
        var frame = new ArrayBufferWriter<byte>();
        JuteFrame.Write(frame, new RequestHeader(++_xid, opCode), request);
        Send(frame.WrittenSpan);
    }

    /// <summary>Waits for the next message, which must be a success or an event.</summary>
    public void Await() => Check(Receive());

    /// <summary>Sends requests with consecutive numbers in one write.</summary>
    public void SendMany(RequestTemplate template, long firstNumber, int count)
    {
        _output.ResetWrittenCount();
        long now = Stopwatch.GetTimestamp();
        for (int i = 0; i < count; i++)
        {
            template.Write(_output.GetSpan(template.SizeBytes), ++_xid, firstNumber + i);
            _output.Advance(template.SizeBytes);
            _sendTimes.Enqueue(now);
        }
        Send(_output.WrittenSpan);
    }

    /// <summary>Reads once, and checks and records the complete responses to <see cref="SendMany"/>. Returns their number.</summary>
    public int ReceiveMany(Latencies latencies)
    {
        int read = Socket.Receive(_input.AsSpan(_inputBytes));
        _inputBytes += read > 0 ? read : throw new EndOfStreamException("The server closed the connection.");
        long now = Stopwatch.GetTimestamp();
        int count = 0;
        int at = 0;
        for (; HasMessage(at, out int length); at += sizeof(int) + length, count++)
        {
            Check(_input.AsSpan(at + sizeof(int), length));
            latencies.Add(Stopwatch.GetElapsedTime(_sendTimes.Dequeue(), now));
        }
        _input.AsSpan(at, _inputBytes - at).CopyTo(_input);
        _inputBytes -= at;
        return count;
    }

    private static void Check(ReadOnlySpan<byte> message)
    {
        int error = BinaryPrimitives.ReadInt32BigEndian(message[ErrorOffset..HeaderBytes]);
        if (error != 0)
        {
            throw new InvalidOperationException($"The request failed with ZooKeeper error {error}.");
        }
    }

    private void Send<TRecord>(TRecord record)
        where TRecord : IJuteRecord<TRecord>
    {
        var frame = new ArrayBufferWriter<byte>();
        JuteFrame.Write(frame, record);
        Send(frame.WrittenSpan);
    }

    private void Send(ReadOnlySpan<byte> frame)
    {
        while (!frame.IsEmpty)
        {
            frame = frame[Socket.Send(frame)..];
        }
    }

    // The next message, without its length; valid until the next call.
    private ReadOnlySpan<byte> Receive()
    {
        Fill(_input.AsSpan(0, sizeof(int)));
        int length = BinaryPrimitives.ReadInt32BigEndian(_input);
        Fill(_input.AsSpan(0, length));
        return _input.AsSpan(0, length);
    }

    private void Fill(Span<byte> buffer)
    {
        while (!buffer.IsEmpty)
        {
            int read = Socket.Receive(buffer);
            buffer = read > 0 ? buffer[read..] : throw new EndOfStreamException("The server closed the connection.");
        }
    }

    private bool HasMessage(int at, out int length)
    {
        length = 0;
        if (_inputBytes - at < sizeof(int))
        {
            return false;
        }
        length = BinaryPrimitives.ReadInt32BigEndian(_input.AsSpan(at));
        return _inputBytes - at - sizeof(int) >= length;
    }
}
