using StreamCoord.Api.Models;
using StreamCoord.Gateway.Http.Records;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>Lists the locks whose contenders the caller may list.</summary>
internal sealed class LockResource(ITreeInspector tree, ZNodeRequests requests)
{
    private const int WaitersMax = 20;
    private const int IdentifierBytesMax = 200;

    public async Task<Page<LockSummary>> ListAsync(HttpContext context)
    {
        ZNodeCaller caller = await requests.CallerAsync(context);
        Page<FoundLock> page = ListQuery
            .Of(context)
            .Apply(
                LockRecipes
                    .Find(await tree.ListSessionsAsync(), path => tree.FindStat(ZNodeCaller.Service, path) is not null)
                    .Where(found => found.Holders.Take(1).Concat(found.Waiters.Take(1)).All(node => tree.MaySee(caller, node.Path))),
                found => found.Path,
                ("path", found => found.Path),
                ("waiting", found => found.Waiters.Count)
            );
        List<LockSummary> locks = [];
        foreach (FoundLock found in page.Items)
        {
            locks.Add(
                new LockSummary(
                    found.Path,
                    found.Recipe,
                    await DescribeAsync(caller, found.Holders),
                    await DescribeAsync(caller, found.Waiters.Take(WaitersMax)),
                    found.Waiters.Count
                )
            );
        }

        return new Page<LockSummary>(locks, page.Total);
    }

    private async Task<List<Contender>> DescribeAsync(ZNodeCaller caller, IEnumerable<LockNode> nodes)
    {
        List<Contender> contenders = [];
        foreach (LockNode node in nodes)
        {
            if (tree.FindStat(ZNodeCaller.Service, node.Path) is { } stat)
            {
                ReadOnlyMemory<byte>? data =
                    stat.DataLength == 0 ? null : (await requests.AskAsync(caller, new GetDataOperation(node.Path))).Data;
                contenders.Add(
                    new Contender(
                        node.Session.Id.ToString(),
                        node.Session.Address,
                        data is { } bytes ? Previews.Of(bytes.Span, IdentifierBytesMax).Text : null,
                        stat.CtimeMs
                    )
                );
            }
        }

        return contenders;
    }
}
