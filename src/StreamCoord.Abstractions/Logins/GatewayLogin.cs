using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Text;

namespace StreamCoord.Logins;

/// <summary>
/// The login handshake between an Orleans client and a silo's gateway. It runs over TLS before the Orleans protocol, and exchanges
/// credentials for a token that the client's calls carry. Stateless.
/// </summary>
/// <remarks>
/// Request: <c>SCL1</c>, the user, the password. Reply: one byte (1 for success) and a string. Strings have a two-byte big-endian length
/// prefix.
/// </remarks>
internal static class GatewayLogin
{
    /// <summary>The Orleans <c>RequestContext</c> key of the login token.</summary>
    public const string CallerKey = "StreamCoord.Caller";

    /// <summary>Silos of every version refuse a call without a valid token with these words, and do not execute it.</summary>
    internal const string NotLoggedIn = "was called by an app that has not logged in";

    private static readonly byte[] Magic = "SCL1"u8.ToArray();

    /// <summary>Sends the credentials. Both are empty for a client that is anonymous or uses only a certificate.</summary>
    public static async ValueTask WriteRequestAsync(PipeWriter output, string user, string password, CancellationToken cancellationToken)
    {
        output.Write(Magic);
        WriteText(output, user);
        WriteText(output, password);
        await output.FlushAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Reads the client's credentials.</summary>
    /// <exception cref="InvalidDataException">The data is not a login request.</exception>
    /// <exception cref="EndOfStreamException">The connection has ended.</exception>
    public static async ValueTask<(string User, string Password)> ReadRequestAsync(PipeReader input, CancellationToken cancellationToken)
    {
        byte[] magic = await input.ReadExactlyAsync(Magic.Length, cancellationToken).ConfigureAwait(false);
        return magic.AsSpan().SequenceEqual(Magic)
            ? (
                await ReadTextAsync(input, cancellationToken).ConfigureAwait(false),
                await ReadTextAsync(input, cancellationToken).ConfigureAwait(false)
            )
            : throw new InvalidDataException(
                "The client sent no login request. Set StreamCoordClientOptions.Security, or call UseStreamCoordSecurity."
            );
    }

    /// <summary>Sends the login reply.</summary>
    /// <param name="output">The connection.</param>
    /// <param name="isWelcome">Whether the login succeeded.</param>
    /// <param name="text">The login token, or the error message.</param>
    /// <param name="cancellationToken">Cancels the write.</param>
    public static async ValueTask WriteReplyAsync(PipeWriter output, bool isWelcome, string text, CancellationToken cancellationToken)
    {
        output.Write([isWelcome ? (byte)1 : (byte)0]);
        WriteText(output, text);
        await output.FlushAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Reads the login reply.</summary>
    /// <exception cref="EndOfStreamException">The connection has ended.</exception>
    public static async ValueTask<(bool IsWelcome, string Text)> ReadReplyAsync(PipeReader input, CancellationToken cancellationToken)
    {
        byte[] answer = await input.ReadExactlyAsync(1, cancellationToken).ConfigureAwait(false);
        return (answer[0] == 1, await ReadTextAsync(input, cancellationToken).ConfigureAwait(false));
    }

    /// <summary>Consumes exactly the given number of bytes.</summary>
    /// <exception cref="EndOfStreamException">The connection has ended.</exception>
    public static async ValueTask<byte[]> ReadExactlyAsync(this PipeReader input, int byteCount, CancellationToken cancellationToken)
    {
        if (byteCount == 0)
        {
            return [];
        }
        ReadResult read = await input.ReadAtLeastAsync(byteCount, cancellationToken).ConfigureAwait(false);
        if (read.IsCanceled || read.Buffer.Length < byteCount)
        {
            input.AdvanceTo(read.Buffer.Start);
            throw new EndOfStreamException("The connection was closed.");
        }
        ReadOnlySequence<byte> bytes = read.Buffer.Slice(0, byteCount);
        byte[] taken = bytes.ToArray();
        input.AdvanceTo(bytes.End);
        return taken;
    }

    private static void WriteText(PipeWriter output, string text)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(text);
        BinaryPrimitives.WriteUInt16BigEndian(output.GetSpan(sizeof(ushort)), checked((ushort)bytes.Length));
        output.Advance(sizeof(ushort));
        output.Write(bytes);
    }

    private static async ValueTask<string> ReadTextAsync(PipeReader input, CancellationToken cancellationToken)
    {
        byte[] length = await input.ReadExactlyAsync(sizeof(ushort), cancellationToken).ConfigureAwait(false);
        return Encoding.UTF8.GetString(
            await input.ReadExactlyAsync(BinaryPrimitives.ReadUInt16BigEndian(length), cancellationToken).ConfigureAwait(false)
        );
    }
}
