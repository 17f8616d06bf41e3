using System.Diagnostics;

namespace StreamCoord.TestSupport.Framework;

/// <summary>
/// Reports each silo that starts in this process, whichever host it has. It reads Orleans' diagnostic events by name, so that the tests
/// of the pure cores need no reference to Orleans.
/// </summary>
internal sealed class InProcessSiloStarts : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>, IDisposable
{
    /// <summary>Orleans' <c>ServiceLifecycleStage.RuntimeInitialize</c>, which every silo has.</summary>
    private const int RuntimeInitialize = 2_000;

    private readonly Action _report;
    private readonly IDisposable _listeners;
    private IDisposable? _lifecycle;

    public InProcessSiloStarts(Action report)
    {
        _report = report;
        _listeners = DiagnosticListener.AllListeners.Subscribe(this);
    }

    public void OnNext(DiagnosticListener value)
    {
        if (value.Name == "Orleans.SiloLifecycle")
        {
            _lifecycle = value.Subscribe(this, name => name == "StageCompleted");
        }
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (value is { Key: "StageCompleted", Value: { } stage } && stage.GetType().GetField("Stage")?.GetValue(stage) is RuntimeInitialize)
        {
            _report();
        }
    }

    public void OnCompleted() { }

    public void OnError(Exception error) { }

    public void Dispose()
    {
        _listeners.Dispose();
        _lifecycle?.Dispose();
    }
}
