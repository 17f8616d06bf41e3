using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using StreamCoord.Mirrors;
using StreamCoord.Security;

namespace StreamCoord.Protocol.Kafka.Client;

/// <summary>
/// The connections to another cluster. Each request in flight has its own. Thread-safe. Requests throw <see cref="KafkaClientException"/>
/// and are not retried. They are in <see cref="TopicReads"/>, <see cref="RecordReads"/>, <see cref="GroupReads"/>,
/// <see cref="SecurityReads"/> and <see cref="RemoteProducer"/>.
/// </summary>
public sealed class KafkaCluster : IDisposable
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    private readonly BrokerLogin _login;
    private readonly ClusterRole _role;
    private readonly ConcurrentDictionary<DnsEndPoint, ConcurrentStack<(Socket Socket, BrokerConnection Connection)>> _idle = new();

    // The bootstrap servers, beginning with the one that responded last.
    private volatile DnsEndPoint[] _servers;
    private volatile bool _isDisposed;

    /// <summary>Checks a source's settings, without connecting.</summary>
    public KafkaCluster(MirrorSource source, TimeProvider time)
        : this(source, ClusterRole.Source, time) { }

    /// <summary>Checks the settings, without connecting.</summary>
    public KafkaCluster(MirrorSource access, ClusterRole role, TimeProvider time)
        : this(access, role, time, initiators: null) { }

    /// <summary>Checks the settings, without connecting. A login with Kerberos needs <paramref name="initiators"/>.</summary>
    public KafkaCluster(MirrorSource access, ClusterRole role, TimeProvider time, KerberosInitiatorFactory? initiators)
    {
        (_role, Time) = (role, time);
        _servers = [.. access.Servers.Split(',', StringSplitOptions.TrimEntries).Select(Parse)];
        _login = new BrokerLogin(access, role, time, initiators);
    }

    internal TimeProvider Time { get; }

    /// <summary>Closes the idle connections. The others are closed when their requests end.</summary>
    public void Dispose()
    {
        _isDisposed = true;
        _login.Release();
        foreach (var idle in _idle.Values)
        {
            while (idle.TryPop(out var open))
            {
                open.Connection.Dispose();
            }
        }
    }

    /// <summary>Like <see cref="ExchangeAsync"/>, for a response that has no field of bytes.</summary>
    internal async Task<TResponse> AskAsync<TRequest, TResponse>(
        string? broker,
        TRequest request,
        (short Min, short Max) versions,
        CancellationToken stop
    )
        where TRequest : IKafkaMessage<TRequest>
        where TResponse : IKafkaMessage<TResponse>
    {
        (TResponse response, _, IDisposable memory) = await ExchangeAsync<TRequest, TResponse>(broker, request, versions, stop);
        memory.Dispose();
        return response;
    }

    /// <summary>Asks one broker or, without one, the first bootstrap server that responds.</summary>
    internal async Task<BrokerResponse<TResponse>> ExchangeAsync<TRequest, TResponse>(
        string? broker,
        TRequest request,
        (short Min, short Max) versions,
        CancellationToken stop
    )
        where TRequest : IKafkaMessage<TRequest>
        where TResponse : IKafkaMessage<TResponse>
    {
        DnsEndPoint[] servers = broker is null ? _servers : [Parse(broker)];
        for (int i = 0; ; i++)
        {
            try
            {
                return await SendAsync<TRequest, TResponse>(servers[i], request, versions, stop);
            }
            catch (KafkaClientException failure) when (failure.Error == ErrorCode.RequestTimedOut && i + 1 < servers.Length)
            {
                _servers = [.. servers[(i + 1)..], .. servers[..(i + 1)]];
            }
        }
    }

    private async Task<BrokerResponse<TResponse>> SendAsync<TRequest, TResponse>(
        DnsEndPoint broker,
        TRequest request,
        (short Min, short Max) versions,
        CancellationToken stop
    )
        where TRequest : IKafkaMessage<TRequest>
        where TResponse : IKafkaMessage<TResponse>
    {
        using var timeout = new CancellationTokenSource(ConnectTimeout, Time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop, timeout.Token);
        (Socket socket, BrokerConnection? connection) = Take(broker);
        bool isReusable = false;
        try
        {
            connection ??= await _login.OpenAsync(socket, broker, limit.Token);
            timeout.CancelAfter(RequestTimeout);
            BrokerResponse<TResponse> response = await connection.ExchangeAsync<TRequest, TResponse>(request, versions, limit.Token);
            isReusable = true;
            return response;
        }
        catch (KafkaClientException)
        {
            // Either the login failed, or nothing was sent.
            isReusable = connection is not null;
            throw;
        }
        catch (Exception failure) when (!stop.IsCancellationRequested && Explain(failure) is { } reason)
        {
            throw new KafkaClientException(ErrorCode.RequestTimedOut, $"The {_role}'s broker {broker.Host}:{broker.Port} {reason}");
        }
        finally
        {
            Return(broker, socket, connection, isReusable);
        }
    }

    // The text is not quoted in the message, because it might be a URL with a password.
    private DnsEndPoint Parse(string address) =>
        Uri.TryCreate($"kafka://{address}", UriKind.Absolute, out Uri? uri)
        && uri is { UserInfo: "", PathAndQuery: "/", Host.Length: > 0, Port: not 0 }
            ? new DnsEndPoint(uri.IdnHost, uri.Port < 0 ? 9092 : uri.Port)
            : throw new KafkaClientException(
                ErrorCode.InvalidRequest,
                $"The {_role}'s brokers must have the form host:port, separated by commas."
            );

    private static string? Explain(Exception failure) =>
        failure switch
        {
            SocketException or ArgumentException =>
                $"cannot be reached: {failure.Message.TrimEnd('.')}. Every silo must reach the addresses that the brokers advertise.",
            OperationCanceledException => "did not respond in time. Check the broker and the network.",
            AuthenticationException => $"failed the TLS handshake: {failure.GetBaseException().Message.TrimEnd('.')}. "
                + "Check the certificate authority and the host name.",
            IOException => "closed the connection. If it is running, check whether its listener needs TLS or a login.",
            KafkaFormatException or SaslException =>
                $"sent an invalid response: {failure.Message} Check the port, and whether it needs TLS.",
            _ => null,
        };

    private (Socket, BrokerConnection?) Take(DnsEndPoint broker)
    {
        while (_idle.TryGetValue(broker, out var idle) && idle.TryPop(out var open))
        {
            // An idle socket is readable only if the broker has closed it.
            if (!open.Connection.IsExpiring && !open.Socket.Poll(0, SelectMode.SelectRead))
            {
                return open;
            }
            open.Connection.Dispose();
        }
        return (new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true }, null);
    }

    private void Return(DnsEndPoint broker, Socket socket, BrokerConnection? connection, bool isReusable)
    {
        if (isReusable)
        {
            _idle.GetOrAdd(broker, _ => new()).Push((socket, connection!));
        }
        else
        {
            connection?.Dispose();
            socket.Dispose();
        }
        if (_isDisposed)
        {
            Dispose();
        }
    }
}
