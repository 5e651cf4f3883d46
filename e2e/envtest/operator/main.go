// An operator as its users install it: it runs in the cluster, makes the certificate of its webhook, and turns each Site into a Deployment.
package main

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"log"
	"math/big"
	"os"
	"path/filepath"
	"time"

	"github.com/go-logr/logr/funcr"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/healthz"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/webhook"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"
)

const (
	image       = "kuorum.dev/hello"
	replicasMax = 3
)

func must(what string, err error) {
	if err != nil {
		log.Fatalf("%s: %v", what, err)
	}
}

func newSite() *unstructured.Unstructured {
	site := &unstructured.Unstructured{}
	site.SetAPIVersion("example.com/v1")
	site.SetKind("Site")
	return site
}

func replicasOf(site *unstructured.Unstructured) int32 {
	replicas, _, _ := unstructured.NestedInt64(site.Object, "spec", "replicas")
	return int32(replicas)
}

// writeCertificate makes a self-signed certificate for host, and returns it as PEM.
func writeCertificate(folder, host string) []byte {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must("key", err)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: host}, DNSNames: []string{host},
		NotBefore: time.Now().Add(-time.Minute), NotAfter: time.Now().Add(24 * time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	must("certificate", err)
	pkcs8, err := x509.MarshalPKCS8PrivateKey(key)
	must("key", err)
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	must("folder", os.MkdirAll(folder, 0o700))
	must("file", os.WriteFile(filepath.Join(folder, "tls.crt"), certificate, 0o600))
	must("file", os.WriteFile(filepath.Join(folder, "tls.key"), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: pkcs8}), 0o600))
	return certificate
}

type validator struct{ decoder admission.Decoder }

func (v validator) Handle(_ context.Context, req admission.Request) admission.Response {
	site := newSite()
	if err := v.decoder.Decode(req, site); err != nil {
		return admission.Errored(400, err)
	}
	if replicasOf(site) > replicasMax {
		return admission.Denied("too many replicas")
	}
	return admission.Allowed("")
}

type reconciler struct{ client.Client }

func (r reconciler) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	site := newSite()
	if err := r.Get(ctx, req.NamespacedName, site); err != nil {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	deployment := &appsv1.Deployment{Name: site.GetName(), Namespace: site.GetNamespace()}
	if _, err := controllerutil.CreateOrUpdate(ctx, r.Client, deployment, func() error {
		labels := map[string]string{"site": site.GetName()}
		deployment.Spec.Replicas = new(replicasOf(site))
		deployment.Spec.Selector = &metav1.LabelSelector{MatchLabels: labels}
		deployment.Spec.Template.Labels = labels
		if len(deployment.Spec.Template.Spec.Containers) == 0 {
			deployment.Spec.Template.Spec.Containers = []corev1.Container{{Name: "site", Image: image}}
		}
		return controllerutil.SetControllerReference(site, deployment, r.Scheme())
	}); err != nil {
		return reconcile.Result{}, err
	}
	must("status", unstructured.SetNestedField(site.Object, int64(deployment.Status.ReadyReplicas), "status", "ready"))
	return reconcile.Result{}, r.Status().Update(ctx, site)
}

func main() {
	ctrl.SetLogger(funcr.New(func(name, text string) { log.Println(name, text) }, funcr.Options{}))
	folder, host := filepath.Join(os.TempDir(), "certificate"), os.Getenv("WEBHOOK_HOST")
	certificate := writeCertificate(folder, host)
	mgr, err := ctrl.NewManager(ctrl.GetConfigOrDie(), ctrl.Options{
		LeaderElection: true, LeaderElectionID: "site-operator",
		HealthProbeBindAddress: ":8081",
		WebhookServer:          webhook.NewServer(webhook.Options{Port: 9443, CertDir: folder}),
	})
	must("manager", err)
	must("probe", mgr.AddReadyzCheck("webhook", mgr.GetWebhookServer().StartedChecker()))
	must("probe", mgr.AddHealthzCheck("ping", healthz.Ping))
	mgr.GetWebhookServer().Register("/validate", &admission.Webhook{Handler: validator{admission.NewDecoder(mgr.GetScheme())}})
	must("controller", ctrl.NewControllerManagedBy(mgr).Named("site").For(newSite()).Owns(&appsv1.Deployment{}).
		Complete(reconciler{mgr.GetClient()}))

	ctx := ctrl.SetupSignalHandler()
	direct, err := client.New(mgr.GetConfig(), client.Options{})
	must("client", err)
	hooks := &admissionv1.ValidatingWebhookConfiguration{}
	must("webhooks", direct.Get(ctx, client.ObjectKey{Name: "site-operator"}, hooks))
	hooks.Webhooks[0].ClientConfig.CABundle = certificate
	must("webhooks", direct.Update(ctx, hooks))
	must("manager", mgr.Start(ctx))
}
