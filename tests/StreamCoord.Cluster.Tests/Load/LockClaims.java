import java.io.BufferedReader;
import java.io.InputStreamReader;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryForever;

/** Curator clients that each take one lock and keep it. See LockClaims.cs for the input and output. */
public final class LockClaims {
    private boolean isAcquired;
    private boolean isConnected;

    public static void main(String[] arguments) {
        new BufferedReader(new InputStreamReader(System.in)).lines().map(line -> line.split(" ")).forEach(words ->
            new Thread(() -> new LockClaims().claim(words[0], words[1], words[2], Integer.parseInt(words[3]))).start());
        System.exit(0);
    }

    private void claim(String name, String hosts, String path, int timeoutMs) {
        CuratorFramework client = CuratorFrameworkFactory.builder()
            .connectString(hosts)
            .ensembleTracker(false)
            .sessionTimeoutMs(timeoutMs)
            .retryPolicy(new RetryForever(100))
            .build();
        client.getConnectionStateListenable().addListener((unused, state) -> report(name, () -> {
            isConnected = state.isConnected();
            isAcquired &= state != ConnectionState.LOST;
        }));
        client.start();
        try {
            new InterProcessMutex(client, path).acquire();
        } catch (Exception failure) {
            throw new IllegalStateException(failure);
        }
        report(name, () -> isAcquired = true);
    }

    private synchronized void report(String name, Runnable change) {
        change.run();
        System.out.println(name + " " + (isAcquired && isConnected) + " " + System.nanoTime());
    }
}
