using StreamCoord.Api.Models;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>The hits of a scan in some order. Not thread-safe.</summary>
internal interface ISearch
{
    bool IsComplete { get; }

    /// <summary>Its cursor is just after the last hit that was passed on.</summary>
    SearchProgress Progress { get; }

    /// <summary>Does a little work. The visitor returns false to stop after its hit.</summary>
    Task StepAsync(Func<RecordPreview, ValueTask<bool>> visit);
}

/// <summary>Searches partition by partition, each from its oldest record.</summary>
internal sealed class ForwardSearch(RecordScan scan, int bytesMax) : ISearch
{
    public bool IsComplete => scan.IsComplete;

    public SearchProgress Progress => scan.Progress;

    public Task StepAsync(Func<RecordPreview, ValueTask<bool>> visit) =>
        scan.StepAsync(record => visit(Previews.Of(scan.Partition, record, bytesMax, scan.Decoder, scan.Transaction)));
}
