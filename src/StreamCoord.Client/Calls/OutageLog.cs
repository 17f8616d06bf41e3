using Microsoft.Extensions.Logging;

namespace StreamCoord.Client.Calls;

/// <summary>Logs once when the cluster is lost, and once when it is back. Safe for concurrent use.</summary>
internal sealed class OutageLog(string gateways, TimeProvider time, ILogger logger) : IOutgoingGrainCallFilter
{
    // Guards _lostAt and _refusal, and the writes of _isLost.
    private readonly Lock _gate = new();
    private long _lostAt;
    private string? _refusal;
    private volatile bool _isLost;
    private volatile bool _isOpen;
    private volatile bool _hasGateway;

    // The number of calls that were answered. Changed atomically.
    private long _answers;

    /// <summary>Whether the host has connected, and has not begun to disconnect.</summary>
    public bool IsOpen
    {
        get => _isOpen;
        set => _isOpen = value;
    }

    public bool IsConnected => _isOpen && !_isLost;

    /// <summary>Notices a silo that is frozen or cut off, whose connection stays open.</summary>
    public async Task Invoke(IOutgoingGrainCallContext context)
    {
        long before = Interlocked.Read(ref _answers);
        try
        {
            await context.Invoke().ConfigureAwait(false);
        }
        catch (TimeoutException) when (_isOpen && Interlocked.Read(ref _answers) == before)
        {
            Lose("Its calls time out.");
            throw;
        }
        Interlocked.Increment(ref _answers);
        if (_isLost && _isOpen && _hasGateway)
        {
            Regain();
        }
    }

    public void CountGateways(int count)
    {
        _hasGateway = count > 0;
        // Orleans also counts a connection that is about to be refused. After a refusal, only an answer ends the outage.
        if (_isOpen && count > 0 && Volatile.Read(ref _refusal) is null)
        {
            Regain();
        }
        else if (_isOpen && count == 0)
        {
            Lose("The connection was closed.");
        }
    }

    public void Lose(string reason)
    {
        lock (_gate)
        {
            if (!_isLost)
            {
                (_isLost, _lostAt) = (true, time.GetTimestamp());
                ClientLog.NotConnected(logger, gateways, reason);
            }
        }
    }

    public void Regain()
    {
        lock (_gate)
        {
            if (_isLost)
            {
                (_isLost, _refusal) = (false, null);
                ClientLog.Reconnected(logger, gateways, (long)time.GetElapsedTime(_lostAt).TotalSeconds);
            }
        }
    }

    /// <summary>Logs the first refusal of an outage, because waiting will not end it.</summary>
    public void Refuse(string? refusal)
    {
        lock (_gate)
        {
            if (_isOpen && refusal is not null && _refusal is null)
            {
                _refusal = refusal;
                ClientLog.ConnectionRefused(logger, refusal);
            }
        }
    }
}
