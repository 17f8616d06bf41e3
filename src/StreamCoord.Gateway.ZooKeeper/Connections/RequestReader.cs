using System.Buffers;
using System.IO.Pipelines;
using Microsoft.Extensions.Logging;
using StreamCoord.Gateway.ZooKeeper.Dispatch;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper.Messages;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.ZooKeeper.Connections;

/// <summary>Reads a session's requests and passes them to their handlers, in arrival order. Pauses while the window is full.</summary>
/// <remarks>Owns the read side of the pipe while it runs. Not thread-safe.</remarks>
internal sealed partial class RequestReader(
    RequestDispatcher line,
    RequestWindow window,
    ConnectionStatistics statistics,
    ClientAddress client,
    ZooKeeperServices services,
    ILogger logger
)
{
    /// <summary>Reads until the client stops sending or it is cancelled. Each read counts as a heartbeat.</summary>
    public async Task RunAsync(PipeReader input, CancellationToken stop)
    {
        // The memory reserved for a partly received large request.
        int begunBytes = 0;
        try
        {
            bool isOpen = true;
            while (isOpen)
            {
                ReadResult read = begunBytes == 0 ? await input.ReadAsync(stop) : await services.Large.ReadAsync(input, stop);
                long timestamp = services.Time.GetTimestamp();
                ReadOnlySequence<byte> bytes = read.Buffer;
                int count = 0;
                while (
                    !line.IsEnding && FrameCutter.TryCut(ref bytes, services.Options.JuteMaxBufferBytes, out ReadOnlySequence<byte> frame)
                )
                {
                    if (window.WaitForRoomAsync() is { IsCompleted: false } room)
                    {
                        line.SendReplies();
                        await room.WaitAsync(stop);
                    }
                    line.HoldReplies();
                    if (begunBytes == 0 && LargeMessages.IsLarge((int)frame.Length))
                    {
                        begunBytes = (int)frame.Length;
                        services.Large.Take(begunBytes);
                    }
                    Begin(frame, timestamp);
                    // The window now owns the reservation.
                    begunBytes = 0;
                    count++;
                    if (line.Unsubmitted is { } login)
                    {
                        line.Unsubmitted = null;
                        line.SendReplies();
                        await login;
                    }
                }
                if (count > 0)
                {
                    statistics.Received(count);
                    services.Coordination.Touch(line.Caller.Session);
                }
                line.SendReplies();
                if (
                    begunBytes == 0
                    && !line.IsEnding
                    && bytes.Length >= JuteFrame.LengthBytes
                    && LargeMessages.IsLarge(FrameCutter.PeekInt(bytes))
                )
                {
                    int length = FrameCutter.PeekInt(bytes);
                    await services.Large.TakeAsync(length, stop);
                    begunBytes = length;
                }
                // Closing a socket with unread bytes resets it, and the client would lose its last replies. So later requests are dropped.
                input.AdvanceTo(line.IsEnding ? bytes.End : bytes.Start, bytes.End);
                isOpen = !read.IsCompleted;
            }
        }
        finally
        {
            line.SendReplies();
            services.Large.Return(begunBytes);
        }
    }

    private void Begin(ReadOnlySequence<byte> frame, long timestamp)
    {
        if (frame.IsSingleSegment)
        {
            Begin(frame.FirstSpan, timestamp);
            return;
        }
        byte[] whole = ArrayPool<byte>.Shared.Rent((int)frame.Length);
        try
        {
            frame.CopyTo(whole);
            Begin(whole.AsSpan(0, (int)frame.Length), timestamp);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(whole);
        }
    }

    private void Begin(ReadOnlySpan<byte> frame, long timestamp)
    {
        var reader = new JuteReader(frame);
        var header = RequestHeader.Read(ref reader);
        var ticket = new RequestTicket(services.Operations.Find(header.OpCode), header.Xid, frame.Length, timestamp);
        if (!services.Options.IsServed(header.OpCode, line.Caller.Identities))
        {
            LogUnauthenticated(logger, client, line.Caller.Session, string.Join(", ", services.Options.RequiredAuthSchemes));
            line.RefuseAndEnd(ticket, ZNodeError.SessionClosedRequireAuth);
            return;
        }
        if (services.Logins?.Admits(header.OpCode, line, client.IsEncrypted) == false)
        {
            // Not the code above, on which kazoo hangs.
            line.RefuseAndEnd(ticket, ZNodeError.AuthFailed);
            return;
        }
        try
        {
            ticket.Handler.Begin(ref reader, ticket, line);
        }
        catch (JuteFormatException)
        {
            line.Refuse(ticket, ZNodeError.MarshallingError);
        }
    }

    [LoggerMessage(
        6106,
        LogLevel.Warning,
        "The ZooKeeper client at {Client} with session {Session} was disconnected: "
            + "it did not authenticate with any scheme in ZooKeeper:RequiredAuthSchemes: {Schemes}."
    )]
    private static partial void LogUnauthenticated(ILogger logger, ClientAddress client, SessionId session, string schemes);
}
